#include "server/redis/server_command.hpp"

namespace proa::server {

std::span<const ServerCommand> script_kill_commands() { return {}; }

}  // namespace proa::server
