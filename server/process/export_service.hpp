#pragma once

#include <memory>

#include "proa/transport/call_server.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// Answers the calls of `proa export`. A new export ends the one before. Threads: the loop.
void serve_exports(CallServer& server, std::shared_ptr<Runtime> runtime,
                   const std::shared_ptr<Replica>& replica);

}  // namespace proa::server
