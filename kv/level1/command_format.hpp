#pragma once

#include <cstdint>

#include "kv/level1/command.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

// What the writer and the reader of commands share; command.hpp describes the encoding.

namespace proa::kv {

inline constexpr std::uint8_t kCommandVersion1 = 1;
inline constexpr std::uint8_t kCommandVersion2 = 2;

/// The position in `Command`, and in `Step` except for `transaction`. It is written to the log and
/// must not change.
enum class CommandKind : std::uint8_t {
  set,
  remove,
  add,
  append,
  set_many,
  transaction,
  expire,
  set_deadline,
  add_decimal,
  set_range,
  rename,
  copy,
  flush,
  restore
};
inline constexpr CommandKind kLastKindOfVersion1 = CommandKind::transaction;
inline constexpr QueryKind kLastQueryOfVersion1 = QueryKind::key_count;
inline constexpr QueryKind kLastQuery = QueryKind::dump;
inline constexpr std::uint8_t kQueryStep = 128;  ///< and the QueryKind

inline constexpr std::uint8_t kWhenMask = 0x03;
inline constexpr std::uint8_t kReplyOldValue = 0x04;
inline constexpr std::uint8_t kWhenHighBit = 0x08;
inline constexpr std::uint8_t kReplyOther = 0x40;  ///< reply_count of SET, reply_value of EXPIRE
inline constexpr unsigned kExpiryShift = 4;
inline constexpr std::uint8_t kExpiryMask = 0x30;

constexpr bool compares(SetWhen when) { return when == SetWhen::equal || when == SetWhen::unequal; }
/// Whether Query::numbers and Query::pattern are encoded.
constexpr bool has_arguments(QueryKind kind) { return kind >= QueryKind::range; }

void put_query(ByteWriter& into, const QueryStep& query);
Result<QueryStep> get_query(ByteReader& from, std::uint8_t kind, std::uint8_t version);

}  // namespace proa::kv
