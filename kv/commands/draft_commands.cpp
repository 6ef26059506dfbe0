#include "kv/commands/draft_commands.hpp"

#include <array>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"

namespace proa::kv {
namespace {

void give_drafted_reply(Call& call) { call.reply.raw(call.args[2]); }

constexpr std::array kDraftCommands{Command{.name = kReplyCommand,
                                            .arity = 3,
                                            .flags = kLogged | kInternal | kNoScript,
                                            .group = Group::server,
                                            .syntax = "microseconds:integer reply",
                                            .summary = "Gives the reply of a script.",
                                            .run = give_drafted_reply}};

}  // namespace

std::span<const Command> draft_commands() { return kDraftCommands; }

}  // namespace proa::kv
