#include "kv/command_runner.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/limits.hpp"

namespace proa::kv {

CommandRunner::Outcome CommandRunner::run(const Command& command, Args args, Keyspace::Turn turn,
                                          std::size_t position, ScriptHost* host) {
  const bool is_entry = turn.index != LogIndex{};
  turn.may_change = is_entry && command.is_entry();
  turn.counts_hits = command.has(kReadOnly);
  keys_.begin(turn);
  const std::uint64_t seed =
      is_entry ? turn.index.value * kCommandsPerBatchMax + position : seeds_.next();
  ReplyWriter& reply = *turn.reply;
  Call call{command, args, keys_, reply, Random{seed}, {}, host};
  if (has_long_key(command, args)) {
    reply.error("ERR the key is longer than " + std::to_string(kKeyBytesMax) + " bytes");
  } else if (command.has(kWrite) && !command.has(kInternal) && databases_.is_following()) {
    reply.error(
        "READONLY the cluster follows another server or loads a file, and takes no writes until "
        "`proa import --finish` or the end of that file");
  } else {
    command.run(call);
  }
  Outcome outcome{keys_.end(), std::move(call.waits)};
  PROA_ASSERT(!is_entry || !outcome.needs.log);  // otherwise the row lacks kWrite
  return outcome;
}

bool CommandRunner::has_long_key(const Command& command, Args args) {
  const auto is_long = [](std::string_view argument) { return argument.size() > kKeyBytesMax; };
  if (std::ranges::none_of(args, is_long)) return false;
  command.find_keys(args, key_positions_);
  return std::ranges::any_of(key_positions_, [&](std::size_t at) { return is_long(args[at]); });
}

}  // namespace proa::kv
