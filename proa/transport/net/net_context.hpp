#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/random.hpp"
#include "proa/model/hard_state.hpp"
#include "proa/port/runtime.hpp"
#include "proa/port/stream_layer.hpp"
#include "proa/transport/net_options.hpp"
#include "proa/transport/streams/flush_list.hpp"

namespace proa {

class NetPeer;

/// Settings and state shared by all connections of one NetTransport. Threads: the loop.
struct NetContext {
  std::shared_ptr<Runtime> runtime;
  std::shared_ptr<StreamLayer> streams;
  NetOptions options;
  Random random;
  Sender local = {};        ///< our id and address, as replies carry them
  FlushList to_flush = {};  ///< the driver flushes it after the last message of a turn

  std::vector<NetPeer*> peers = {};  ///< in the order in which they were made

  /// Where to connect to a server now.
  ServerAddress address_of(const Server& server) const {
    if (options.addresses == nullptr) return server.address;
    Result<ServerAddress> found = options.addresses->address_of(server.id);
    if (found) return *std::move(found);
    log(LogLevel::warn, "the address of " + server.id.value + " was not found, so " +
                            server.address.value + " is used: " + found.error().detail);
    return server.address;
  }
  void log(LogLevel level, const std::string& text) const {
    if (options.logger->enabled(level)) options.logger->log(level, text);
  }
};

}  // namespace proa
