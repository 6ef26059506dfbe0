#pragma once

#include <memory>

#include "proa/base/logger.hpp"
#include "proa/runtime/loop/host_resolver.hpp"
#include "proa/runtime/loop/socket_events.hpp"

namespace proa::detail {

/// The parts of an AsioRuntime that the stream layers use.
struct AsioContext {
  std::shared_ptr<Logger> logger;
  std::unique_ptr<HostResolver> names;
  std::shared_ptr<SocketEvents> sockets;
};

}  // namespace proa::detail
