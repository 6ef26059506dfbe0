#include <array>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"

namespace proa::kv {
namespace {

/// The connection keeps the versions, and replies OK.
void watch(Call& call) {
  call.reply.array(call.args.size() - 1);
  for (const std::string_view key : call.args.subspan(1))
    call.reply.integer(call.keys.version_of(key));
}

constexpr auto kWatchCommands = std::to_array<Command>({
    {.name = "watch",
     .arity = -2,
     .flags = kNoScript | kLoading | kStale | kFast | kAllowBusy,
     .keys = kAllKeys,
     .access = "RO",
     .group = Group::transactions,
     .since = "2.2.0",
     .syntax = "key:key*",
     .summary = "Lets the next transaction run only if these keys stay unchanged.",
     .run = watch},
});

}  // namespace

std::span<const Command> watch_commands() { return kWatchCommands; }

}  // namespace proa::kv
