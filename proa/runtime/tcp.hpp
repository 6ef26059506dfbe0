#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "proa/base/result.hpp"
#include "proa/port/stream_layer.hpp"
#include "proa/runtime/asio_runtime.hpp"

namespace proa {

struct TcpOptions {
  /// The address to listen on, `host:port`. Port 0: any free port; empty host: every interface.
  std::string bind = "127.0.0.1:0";
  /// The address at which other servers reach this one. Empty: the IP address of `bind`, which must
  /// then name one interface. Port 0: the port that was bound.
  std::string advertise = {};
  /// Limit of accepted connections; further ones are closed at once and logged.
  std::size_t connections_max = 1024;
  /// A turn of a busy loop lasts milliseconds, so a port for many clients needs more. TLS and
  /// SplitStreams close the oldest of 64 connections whose first bytes they have not handled.
  std::size_t accepts_per_turn_max = 1;
  /// For a port with thousands of clients. The timers and other sockets of the runtime, such as
  /// those of Raft, then do not wait until the loop has read from all these clients.
  bool low_priority = false;
};

/// Plain TCP. The port is bound before this returns, so a port in use is reported here. Connections
/// made before listen() wait. Threads: create and destroy it on any but a lane.
/// Errors: invalid_config (invalid address), io_error (the port is not available).
Result<std::unique_ptr<StreamLayer>> tcp_stream_layer(std::shared_ptr<AsioRuntime> runtime,
                                                      const TcpOptions& options);

/// A stream layer and the port below it.
struct TcpPort {
  std::shared_ptr<StreamLayer> streams = {};
  std::vector<std::string> listens_at = {};  ///< IP addresses with the port; at least one
};

/// As tcp_stream_layer, for a caller that must know where the port listens.
Result<TcpPort> open_tcp_port(std::shared_ptr<AsioRuntime> runtime, const TcpOptions& options);

}  // namespace proa
