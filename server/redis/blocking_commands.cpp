#include "server/redis/blocking_commands.hpp"

#include <array>
#include <utility>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/server_command.hpp"

namespace proa::server {
namespace {

void client_unblock(Session& session, kv::Args args) {
  const bool is_valid =
      args.size() == 3 || (args.size() == 4 && (equal_ignoring_case(args[3], "TIMEOUT") ||
                                                equal_ignoring_case(args[3], "ERROR")));
  kv::ReplyWriter out = session.writer();
  if (!is_valid) return out.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  kv::parse_integer(args[2]) ? out.integer(0) : out.not_an_integer();
}

constexpr auto kBlockingCommands = std::to_array<ServerCommand>({
    {{.name = "client|unblock",
      .arity = -3,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "5.0.0",
      .syntax = "client-id:integer unblock-type?{timeout=TIMEOUT error=ERROR}",
      .summary = "Ends the wait of a blocked client."},
     client_unblock},
});

}  // namespace

std::span<const ServerCommand> blocking_commands() { return kBlockingCommands; }

LateReply run_blocking(Session& session, BlockingCommand command) {
  return {.start = [&session, command = std::move(command)](ReplyDone done) {
    const std::vector<std::string_view> args(command.args.begin(), command.args.end());
    kv::BatchWriter writer{session.origin};
    writer.add(command.context, args);
    Replica& replica = *session.server->replica;
    command.row->is_entry()
        ? replica.write({.batch = writer.take(), .done = std::move(done), .client = session.id})
        : replica.read({.batch = writer.take(), .done = std::move(done)});
  }};
}

}  // namespace proa::server
