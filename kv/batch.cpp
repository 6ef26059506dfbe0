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
// These stand where a level would. No batch has such a level.
constexpr std::uint8_t kUserMark = 0;
constexpr std::uint8_t kDraftedMark = 1;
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
  batch.user = level == kUserMark ? text_of(from.bytes()) : "";
  batch.commands = level == kDraftedMark ? from.varint(kBatchBytesMax) : 0;
  if (level <= kDraftedMark) level = from.varint();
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
  return bytes.size() > 1 && bytes[0] == std::byte{kBatchVersion} &&
         bytes[1] == std::byte{kUserMark};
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

BatchWriter::BatchWriter(std::uint64_t origin, std::span<const WatchedKey> watched,
                         std::string_view user) {
  all_.writer_.u8(kBatchVersion);
  if (!user.empty()) all_.writer_.u8(kUserMark).text(user);
  end_head(origin, watched);
}

BatchWriter BatchWriter::drafted(const Batch& batch) {
  BatchWriter result;
  result.all_.clear();
  result.all_.writer_.u8(kBatchVersion).u8(kDraftedMark).varint(batch.commands);
  result.end_head(batch.origin, batch.watched);
  return result;
}

void BatchWriter::end_head(std::uint64_t origin, std::span<const WatchedKey> watched) {
  all_.writer_.varint(kLevel).varint(origin).varint(watched.size());
  for (const WatchedKey& one : watched)
    all_.writer_.u8(one.database)
        .varbytes(view_of(one.key))
        .u64(static_cast<std::uint64_t>(one.version));
}

void BatchWriter::add(const StepWriter& steps) {
  all_.writer_.raw(steps.writer_.view());
  all_.steps_ += steps.steps_;
}

}  // namespace proa::kv
