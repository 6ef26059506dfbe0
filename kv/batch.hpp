#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_writer.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

// A batch is a list of commands of one client. It is one entry of the log, or one read. No other
// command runs between those of an entry. An entry without commands moves the time of the log,
// removes expired keys and frees memory. Numbers are LEB128, and strings follow their lengths.
//
//     version   1 byte: 3. Entries of level 1 have 1 or 2, see kv/level1
//     level     that its commands need
//     origin    see Batch::origin
//     watched   their number; for each its database, its key, and its version in 8 bytes
//     commands  until the end; for each a byte with its database in bits 0-3, RESP3 in bit 4 and
//               Context::joins_next in bit 5; the number of its arguments; each argument
inline constexpr std::uint8_t kBatchVersion = 3;

struct Context {
  std::uint8_t database = 0;
  Protocol protocol = Protocol::resp2;
  /// The next command belongs to the same transaction, so a read does not end between the two.
  bool joins_next = false;
};

struct WatchedKey {
  std::uint8_t database = 0;
  std::string_view key = {};
  std::int64_t version = 0;  ///< see Keyspace::version_of
};

/// A decoded batch. It points into the encoded one.
struct Batch {
  struct Step {
    const Command* command = nullptr;
    Context context = {};
    std::uint32_t first = 0;  ///< in `arguments`
    std::uint32_t count = 0;
  };

  std::uint64_t origin = 0;    ///< tells a client its own changes; 0 unless it needs that
  std::string_view user = {};  ///< whose rights hold in scripts; only a batch with kScript has one
  std::vector<WatchedKey> watched = {};  ///< if one has changed, no command runs
  std::vector<Step> steps = {};
  std::vector<std::string_view> arguments = {};

  Args args_of(const Step& step) const {
    return std::span{arguments}.subspan(step.first, step.count);
  }
  /// Keeps the memory of the vectors. Each command then exists and has a valid number of
  /// arguments. Errors: unsupported_protocol, a newer version wrote it; corrupt.
  Result<void> decode(ByteView bytes);
};

class BatchWriter {
 public:
  /// A batch that has a command with kScript needs a `user`, and no other batch has one.
  explicit BatchWriter(std::uint64_t origin = 0, std::span<const WatchedKey> watched = {},
                       std::string_view user = {});

  void add(Context context, Args args);
  std::size_t commands() const { return commands_; }
  std::size_t bytes() const { return writer_.size(); }
  SharedBytes take() { return writer_.take(); }

 private:
  ByteWriter writer_ = {};
  std::size_t commands_ = 0;
};

}  // namespace proa::kv
