#include <array>

#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

void client_getredir(Session& session, kv::Args) { session.writer().integer(-1); }

constexpr auto kTrackingCommands = std::to_array<ServerCommand>({
    {{.name = "client|getredir",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "6.0.0",
      .summary = "Returns the client that gets the invalidations."},
     client_getredir},
});

}  // namespace

std::span<const ServerCommand> tracking_commands() { return kTrackingCommands; }

}  // namespace proa::server
