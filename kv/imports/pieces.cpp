#include "kv/imports/pieces.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "kv/batch.hpp"
#include "kv/rdb/values.hpp"

namespace proa::kv::imports {
namespace {

SharedBytes batch_of_one(const std::vector<std::string_view>& words, std::string_view user = {}) {
  BatchWriter writer{0, {}, user};
  writer.add({}, words);
  return writer.take();
}

/// The memory limit counts the bytes of the arguments already.
std::string bytes_beyond(std::uint64_t memory_bytes, std::size_t argument_bytes) {
  return std::to_string(memory_bytes - std::min<std::uint64_t>(memory_bytes, argument_bytes));
}

struct RecordSink final : rdb::Sink {
  void add(ByteView more) override { bytes += text_of(more); }
  std::string bytes = {};
};

}  // namespace

SharedBytes status_batch() { return batch_of_one({kStatusCommand}); }

SharedBytes begin_batch(Move move, std::string_view id, PresentKeys present) {
  return batch_of_one(
      {kBeginCommand, move.from, move.to, id, std::to_string(std::to_underlying(present))});
}

SharedBytes keys_batch(Move move, const Keys& keys) {
  return batch_of_one({kKeysCommand, move.from, move.to,
                       bytes_beyond(keys.memory_bytes, keys.records.size()), keys.records,
                       std::to_string(keys.version), std::to_string(keys.database),
                       keys.extends ? "1" : "0"});
}

SharedBytes writes_batch(Move move, ByteView writes, std::uint64_t memory_bytes) {
  return batch_of_one({kWritesCommand, move.from, move.to,
                       bytes_beyond(memory_bytes, writes.size()), text_of(writes)});
}

SharedBytes function_batch(Move move, Args command) {
  std::vector<std::string_view> words{kFunctionCommand, move.from, move.to};
  words.insert(words.end(), command.begin(), command.end());
  return batch_of_one(words, "default");
}

SharedBytes end_batch(std::string_view id, std::string_view progress) {
  return batch_of_one({kEndCommand, id, progress});
}

bool is_imported_write(const Command& command) {
  return command.run != nullptr && !command.has(kInternal | kScript | kAdmin) &&
         (command.has(kWrite) || (command.has(kLogged) && command.group == Group::pubsub));
}

std::string record_of(std::string_view name, UnixTime deadline, const Value& value) {
  RecordSink sink;
  rdb::Writer into{sink};
  if (deadline != UnixTime{}) {
    into.little(std::to_underlying(rdb::Opcode::deadline), 1);
    into.little(static_cast<std::uint64_t>(deadline.milliseconds), 8);
  }
  into.little(std::to_underlying(rdb::encoding_for(value, {})), 1);
  into.string(name);
  rdb::write_value(into, value, {});
  return std::move(sink.bytes);
}

}  // namespace proa::kv::imports
