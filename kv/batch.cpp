#include "kv/batch.hpp"

#include <bit>
#include <string>

#include "kv/commands/command_table.hpp"
#include "kv/limits.hpp"
#include "proa/base/detail/byte_reader.hpp"

namespace proa::kv {
namespace {

constexpr unsigned kDatabaseBits = 0x0F;
constexpr unsigned kResp3Bit = 0x10;
constexpr unsigned kJoinsNextBit = 0x20;
constexpr unsigned kOfScriptBit = 0x40;
constexpr unsigned kContextBits = 0x7F;
static_assert(kDatabases == kDatabaseBits + 1);
constexpr std::uint8_t kOptionsMark = 0;  ///< stands where a level would
constexpr unsigned kUserOption = 1;
constexpr unsigned kCommandsOption = 2;
constexpr unsigned kUsersVersionOption = 4;
constexpr unsigned kAllOptions = 7;
/// A decoded batch with more arguments does not keep its memory.
constexpr std::size_t kKeptArgumentsMax = 4096;

std::size_t leb128_bytes(std::size_t number) {
  return (static_cast<std::size_t>(std::bit_width(number | 1U)) + 6) / 7;
}

Failure needs_newer(const std::string& what) {
  return fail(Errc::unsupported_protocol,
              "from a newer version of Proa, with " + what + "; upgrade this server");
}

Context context_of(std::uint64_t bits) {
  return {.database = static_cast<std::uint8_t>(bits & kDatabaseBits),
          .protocol = (bits & kResp3Bit) != 0 ? Protocol::resp3 : Protocol::resp2,
          .joins_next = (bits & kJoinsNextBit) != 0,
          .is_of_script = (bits & kOfScriptBit) != 0};
}

Result<void> read_batch_head(ByteReader& from, Batch& batch) {
  const std::uint8_t version = from.u8();
  if (version > kBatchVersion) return needs_newer("version " + std::to_string(version));
  if (version < kBatchVersion) return fail(Errc::corrupt, "the bytes are no batch of commands");
  std::uint64_t level = from.varint();
  const bool has_options = level == kOptionsMark;
  const std::uint64_t options = has_options ? from.varint(kAllOptions) : 0;
  batch.user = (options & kUserOption) != 0 ? text_of(from.bytes()) : "";
  batch.commands = (options & kCommandsOption) != 0 ? from.varint(kBatchBytesMax) : 0;
  batch.users_version.reset();
  if ((options & kUsersVersionOption) != 0) batch.users_version = from.varint();
  if (has_options) level = from.varint();
  if (level > kLevel) return needs_newer("level " + std::to_string(level));
  batch.origin = from.varint();
  for (std::uint64_t left = from.varint(kArgumentsMax); left > 0 && !from.failed(); --left) {
    batch.watched.push_back({.database = static_cast<std::uint8_t>(from.varint(kDatabaseBits)),
                             .key = text_of(from.varbytes(kKeyBytesMax)),
                             .version = static_cast<std::int64_t>(from.u64())});
  }
  return {};
}

}  // namespace

Result<void> Batch::decode(ByteView bytes) {
  watched.clear();
  steps.clear();
  arguments.clear();
  ByteReader from{bytes};
  PROA_TRY(read_batch_head(from, *this));
  const CommandTable& table = store_commands();
  while (!from.at_end()) {
    Step step{.context = context_of(from.varint(kContextBits)),
              .first = static_cast<std::uint32_t>(arguments.size()),
              .count = static_cast<std::uint32_t>(from.varint(kArgumentsMax))};
    for (std::uint32_t read = 0; read < step.count && !from.failed(); ++read)
      arguments.push_back(text_of(from.varbytes(kBatchBytesMax)));
    if (from.failed()) break;
    step.command = table.find(args_of(step));
    if (step.command == nullptr || step.command->run == nullptr || !step.command->takes(step.count))
      return fail(Errc::corrupt, "a batch has a command that its level does not have");
    steps.push_back(step);
  }
  if (commands == 0) commands = steps.size();
  return from.finish_stored();
}

void Batch::release_if_large() {
  if (arguments.capacity() + watched.capacity() > kKeptArgumentsMax) *this = {};
}

bool Batch::has_user(ByteView bytes) {
  return bytes.size() > 2 && bytes[0] == std::byte{kBatchVersion} &&
         bytes[1] == std::byte{kOptionsMark} && (bytes[2] & std::byte{kUserOption}) != std::byte{};
}

std::size_t StepWriter::bytes_of(Args args) {
  std::size_t bytes = 1 + leb128_bytes(args.size());
  for (const std::string_view argument : args)
    bytes += leb128_bytes(argument.size()) + argument.size();
  return bytes;
}

void StepWriter::add(Context context, Args args) {
  writer_.varint(context.database | (context.protocol == Protocol::resp3 ? kResp3Bit : 0) |
                 (context.joins_next ? kJoinsNextBit : 0) |
                 (context.is_of_script ? kOfScriptBit : 0));
  writer_.varint(args.size());
  for (const std::string_view argument : args)
    writer_.varbytes(view_of(argument));
  ++steps_;
}

struct BatchWriter::Head {
  std::uint64_t origin = 0;
  std::span<const WatchedKey> watched = {};
  std::string_view user = {};
  std::size_t commands = 0;  ///< 0: as many as steps
  std::optional<std::uint64_t> users_version = {};
};

BatchWriter::BatchWriter(std::uint64_t origin, std::span<const WatchedKey> watched,
                         std::string_view user, std::optional<std::uint64_t> users_version)
    : BatchWriter(Head{origin, watched, user, 0, users_version}) {}

BatchWriter BatchWriter::drafted(const Batch& batch) {
  return BatchWriter{Head{batch.origin, batch.watched, {}, batch.commands, batch.users_version}};
}

BatchWriter::BatchWriter(const Head& head) {
  ByteWriter& to = all_.writer_.u8(kBatchVersion);
  const unsigned options = (head.user.empty() ? 0 : kUserOption) |
                           (head.commands == 0 ? 0 : kCommandsOption) |
                           (head.users_version ? kUsersVersionOption : 0);
  if (options != 0) to.u8(kOptionsMark).varint(options);
  if (!head.user.empty()) to.text(head.user);
  if (head.commands != 0) to.varint(head.commands);
  if (head.users_version) to.varint(*head.users_version);
  to.varint(kLevel).varint(head.origin).varint(head.watched.size());
  for (const WatchedKey& one : head.watched)
    to.u8(one.database).varbytes(view_of(one.key)).u64(static_cast<std::uint64_t>(one.version));
}

void BatchWriter::add(const StepWriter& steps) {
  all_.writer_.raw(steps.writer_.view());
  all_.steps_ += steps.steps_;
}

}  // namespace proa::kv
