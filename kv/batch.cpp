#include "kv/batch.hpp"

#include <string>

#include "kv/commands/command_table.hpp"
#include "kv/limits.hpp"
#include "proa/base/detail/byte_reader.hpp"

namespace proa::kv {
namespace {

constexpr unsigned kDatabaseBits = 0x0F;
constexpr unsigned kResp3Bit = 0x10;
constexpr unsigned kJoinsNextBit = 0x20;
constexpr unsigned kContextBits = 0x3F;
static_assert(kDatabases == kDatabaseBits + 1);

Failure needs_newer(const std::string& what) {
  return fail(Errc::unsupported_protocol,
              "from a newer version of Proa, with " + what + "; upgrade this server");
}

Context context_of(std::uint64_t bits) {
  return {.database = static_cast<std::uint8_t>(bits & kDatabaseBits),
          .protocol = (bits & kResp3Bit) != 0 ? Protocol::resp3 : Protocol::resp2,
          .joins_next = (bits & kJoinsNextBit) != 0};
}

Result<void> read_batch_head(ByteReader& from, Batch& batch) {
  const std::uint8_t version = from.u8();
  if (version > kBatchVersion) return needs_newer("version " + std::to_string(version));
  if (version < kBatchVersion) return fail(Errc::corrupt, "the bytes are no batch of commands");
  const std::uint64_t level = from.varint();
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
  return from.finish_stored();
}

BatchWriter::BatchWriter(std::uint64_t origin, std::span<const WatchedKey> watched,
                         std::string_view) {
  writer_.u8(kBatchVersion).varint(kLevel).varint(origin).varint(watched.size());
  for (const WatchedKey& one : watched)
    writer_.u8(one.database)
        .varbytes(view_of(one.key))
        .u64(static_cast<std::uint64_t>(one.version));
}

void BatchWriter::add(Context context, Args args) {
  writer_.varint(context.database | (context.protocol == Protocol::resp3 ? kResp3Bit : 0) |
                 (context.joins_next ? kJoinsNextBit : 0));
  writer_.varint(args.size());
  for (const std::string_view argument : args)
    writer_.varbytes(view_of(argument));
  ++commands_;
}

}  // namespace proa::kv
