#include "server/redis/server_command.hpp"

namespace proa::server {

std::span<const ServerCommand> acl_commands() { return {}; }

}  // namespace proa::server
