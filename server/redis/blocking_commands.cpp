#include "server/redis/blocking_commands.hpp"

#include <array>
#include <utility>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/blocked_clients.hpp"
#include "server/redis/server_command.hpp"

namespace proa::server {
namespace {

void client_unblock(Session& session, kv::Args args) {
  const bool is_valid =
      args.size() == 3 || (args.size() == 4 && (equal_ignoring_case(args[3], "TIMEOUT") ||
                                                equal_ignoring_case(args[3], "ERROR")));
  kv::ReplyWriter out = session.writer();
  if (!is_valid) return out.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  const std::optional<std::int64_t> id = kv::parse_integer(args[2]);
  if (!id) return out.not_an_integer();
  const auto client = static_cast<std::uint64_t>(*id);
  const bool gives_error = args.size() == 4 && equal_ignoring_case(args[3], "ERROR");
  const auto ending = gives_error ? BlockedClients::Ending::error : BlockedClients::Ending::timeout;
  BlockedClients& blocked = *session.server->blocked;
  if (!blocked.is_undecided(client))
    return blocked.unblock(client, ending, [&out](bool has_ended) { out.integer(has_ended); });
  if (session.is_in_exec) return out.integer(0);
  session.later =
      std::make_unique<LateReply>(LateReply{.start = [&blocked, client, ending](ReplyDone done) {
        blocked.unblock(client, ending, [done = std::move(done)](bool has_ended) mutable {
          done(one_reply(has_ended ? ":1\r\n" : ":0\r\n"));
        });
      }});
}

constexpr auto kBlockingCommands = std::to_array<ServerCommand>({
    {{.name = "client|unblock",
      .arity = -3,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "5.0.0",
      .syntax = "client-id:integer unblock-type?{timeout=TIMEOUT error=ERROR}",
      .summary = "Ends the wait of a blocked client."},
     client_unblock,
     kAlone},
});

}  // namespace

std::span<const ServerCommand> blocking_commands() { return kBlockingCommands; }

LateReply run_blocking(Session& session, BlockingCommand command) {
  BlockedClients& blocked = *session.server->blocked;
  return {.start =
              [&blocked, &session, command = std::move(command)](ReplyDone done) mutable {
                blocked.start(session, std::move(command), std::move(done));
              },
          .abandon = [&blocked, client = session.id] { blocked.abandon(client); }};
}

}  // namespace proa::server
