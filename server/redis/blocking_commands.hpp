#pragma once

#include "server/redis/blocking_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

LateReply run_blocking(Session& session, BlockingCommand command);

}  // namespace proa::server
