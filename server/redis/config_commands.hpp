#pragma once

#include <string>

#include "kv/commands/command.hpp"
#include "server/redis/server_context.hpp"

namespace proa::server {

/// The error for a CONFIG SET of a setting that the store does not have, and that CONFIG GET shows.
/// Empty: the store decides.
std::string refusal_of_config_set(const ServerContext& server, kv::Args args);

}  // namespace proa::server
