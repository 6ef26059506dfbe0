#pragma once

#include <memory>

#include "proa/transport/call_server.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// Answers CallKind::import: each call is one write. Threads: the loop.
void serve_imports(CallServer& server, const std::shared_ptr<Replica>& replica);

}  // namespace proa::server
