#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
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
//     options   may be absent: the byte 0; a byte whose bits 0 to 2 tell which of these follow:
//               Batch::user after its length in 4 bytes, Batch::commands, Batch::users_version
//     level     that its commands need
//     origin    see Batch::origin
//     watched   their number; for each its database, its key, and its version in 8 bytes
//     commands  until the end; for each a byte with its database in bits 0-3, RESP3 in bit 4,
//               Context::joins_next in bit 5 and Context::is_of_script in bit 6; the number of its
//               arguments; each argument
//
// A draft replaces each command with kScript by kReplyCommand and the writes of the script.
inline constexpr std::uint8_t kBatchVersion = 3;

struct Context {
  std::uint8_t database = 0;
  Protocol protocol = Protocol::resp2;
  /// The next command belongs to the same transaction, so a read does not end between the two.
  bool joins_next = false;
  bool is_of_script = false;  ///< a write that a draft has added; it gives no reply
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
  /// The server has checked the rights with these users; under others no command runs. Nothing:
  /// the batch is of no client. See users_version_of.
  std::optional<std::uint64_t> users_version = {};
  std::vector<WatchedKey> watched = {};  ///< if one has changed, no command runs
  /// That the client has sent. The result of a draft may have other steps, and fewer replies.
  std::size_t commands = 0;
  std::vector<Step> steps = {};
  std::vector<std::string_view> arguments = {};

  Args args_of(const Step& step) const {
    return std::span{arguments}.subspan(step.first, step.count);
  }
  /// Keeps the memory of the vectors. Each command then exists and has a valid number of
  /// arguments. Errors: unsupported_protocol, a newer version wrote it; corrupt.
  Result<void> decode(ByteView bytes);
  void release_if_large();  ///< the memory that `decode` keeps

  // These look only at the first bytes.
  static bool is_of_level_1(ByteView bytes) {
    return bytes.empty() || static_cast<std::uint8_t>(bytes.front()) < kBatchVersion;
  }
  static bool has_user(ByteView bytes);
};

/// Encodes the commands of a batch.
class StepWriter {
 public:
  static std::size_t bytes_of(Args args);  ///< that `add` writes

  void add(Context context, Args args);
  std::size_t steps() const { return steps_; }
  std::size_t bytes() const { return writer_.size(); }
  void clear() { *this = {}; }

 private:
  friend class BatchWriter;

  ByteWriter writer_ = {};
  std::size_t steps_ = 0;
};

class BatchWriter {
 public:
  /// A batch that has a command with kScript needs a `user`, and no other batch has one.
  explicit BatchWriter(std::uint64_t origin = 0, std::span<const WatchedKey> watched = {},
                       std::string_view user = {}, std::optional<std::uint64_t> users_version = {});
  /// For the result of a draft. Its first bytes are no longer than those of `batch`.
  static BatchWriter drafted(const Batch& batch);

  void add(Context context, Args args) { all_.add(context, args); }
  void add(const StepWriter& steps);
  std::size_t commands() const { return all_.steps(); }
  std::size_t bytes() const { return all_.bytes(); }
  SharedBytes take() { return all_.writer_.take(); }

 private:
  struct Head;
  explicit BatchWriter(const Head& head);

  StepWriter all_ = {};  ///< with the bytes before the steps
};

}  // namespace proa::kv
