#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

// Entries of level 1. Stored logs hold them, so no number, limit or effect in this folder may
// change.

namespace proa::kv::level1 {

inline constexpr std::size_t kKeyBytesMax = std::size_t{64} << 10;
inline constexpr std::size_t kValueBytesMax = std::size_t{32} << 20;
/// A dump is longer than its value by at most this: type, length, version and checksum.
inline constexpr std::size_t kDumpFramingBytesMax = 16;
inline constexpr std::size_t kKeysPerCommandMax = std::size_t{1} << 20;
inline constexpr std::size_t kStepsPerTransactionMax = std::size_t{1} << 16;

enum class Kind : std::uint8_t {
  set,
  remove,
  add,
  append,
  set_many,
  transaction,  ///< the last write of version 1; never a step
  expire,       ///< only moves the time of the log and removes expired keys
  set_deadline,
  add_decimal,
  set_range,
  rename,
  copy,
  flush,
  restore,
  // Queries, which only a transaction can hold.
  value = 128,
  values,
  exists,
  length,
  key_count,  ///< the last query of version 1
  modified,   ///< for WATCH
  seconds_left,
  milliseconds_left,
  deadline_seconds,
  deadline_milliseconds,
  type,
  encoding,
  range,  ///< `numbers`: the first and the last byte
  common_text,
  common_length,
  common_ranges,  ///< `numbers`: the least length of a range
  common_ranges_with_sizes,
  scan,  ///< `numbers`: the cursor and the count
  matching,
  random_key,
  memory,
  dump
};
inline constexpr std::uint64_t kScanEnd = std::uint64_t{1} << 32;  ///< after the last cursor

/// Bits of Step::flags. Their meaning depends on the kind.
namespace flag {
// set, remove: without any of these three, always.
inline constexpr unsigned kIfMissing = 0x01, kIfPresent = 0x02, kIfUnequal = 0x08;
inline constexpr unsigned kIfEqual = kIfMissing | kIfPresent;
inline constexpr unsigned kCondition = kIfEqual | kIfUnequal;
inline constexpr unsigned kReplyOldValue = 0x04;
inline constexpr unsigned kReplyCount = 0x40;  ///< of set, as SETNX
// set, set_deadline, restore: without any of these, the key does not expire.
inline constexpr unsigned kKeep = 0x10, kAfter = 0x20, kAt = 0x30, kExpiry = 0x30;
// set_deadline, beside kIfMissing and kIfPresent.
inline constexpr unsigned kIfLater = 0x04, kIfEarlier = 0x08, kReplyValue = 0x40;
inline constexpr unsigned kIfAllMissing = 0x01;  ///< of set_many
inline constexpr unsigned kReplace = 0x01;       ///< of rename, copy and restore
}  // namespace flag

/// One write or query. It holds views.
struct Step {
  Kind kind = Kind::expire;
  unsigned flags = 0;
  std::vector<std::string_view> keys = {};
  std::vector<std::string_view> values = {};
  std::array<std::int64_t, 2> numbers = {};   ///< of a write: milliseconds, increment or offset
  std::optional<std::string_view> text = {};  ///< the compared value, or the pattern

  bool has(unsigned any) const { return (flags & any) != 0; }
  bool is_query() const { return kind >= Kind::value; }
};

struct Watched {
  std::string_view key = {};
  std::int64_t version = 0;  ///< the reply to Kind::modified
};

/// An entry has one byte for its version, 1 or 2, and then one write or a transaction:
///
///     transaction  Kind::transaction; only in version 2 the number of watched keys, and each key
///                  with its version in 8 bytes; the number of steps; each step
///     step         its kind in one byte, and the fields that layout_of() in command.cpp names
struct Command {
  bool is_transaction = false;        ///< otherwise it has one step, a write
  std::vector<Watched> watched = {};  ///< if one has changed, no step runs and the reply is Nil
  std::vector<Step> steps = {};
};

/// Whether these bytes claim to be an entry of level 1, and not a batch.
inline bool is_entry(ByteView bytes) {
  return !bytes.empty() && (bytes.front() == std::byte{1} || bytes.front() == std::byte{2});
}
/// In version 2. The command must keep the limits.
SharedBytes encode_command(const Command& command);
/// Errors: unsupported_protocol, an unknown version or kind; corrupt.
Result<Command> decode_command(ByteView bytes);

/// An estimate of the memory that the command adds; 0 if it only reads or frees.
std::uint64_t memory_need(const Command& command);

}  // namespace proa::kv::level1
