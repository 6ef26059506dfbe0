#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "proa/base/result.hpp"
#include "proa/port/transport.hpp"
#include "proa/runtime/asio_runtime.hpp"
#include "proa/runtime/tcp.hpp"
#include "proa/runtime/tls.hpp"
#include "proa/transport/net_options.hpp"

namespace proa {

/// Returns the stream layer that a node uses instead of the given one, which is that of TCP or TLS:
/// for a port that is shared with another protocol, say. nullptr is refused.
using WrapStreams = std::function<std::shared_ptr<StreamLayer>(
    std::shared_ptr<AsioRuntime> runtime, std::shared_ptr<StreamLayer> streams)>;

struct TcpTransportOptions {
  TcpOptions tcp = {};
  NetOptions net = {};
  std::optional<TlsOptions> tls = {};  ///< nothing: plain TCP
  WrapStreams wrap_streams = {};
  Configuration cluster = {};  ///< the servers that this one is started with: TlsOptions::listed
  /// Lets the port listen beyond loopback without TLS. Each program that reaches it can then read
  /// and change all data.
  bool trust_network = false;
};

/// The port for other servers: TCP, TLS and `wrap_streams`. It warns if the server's address means
/// loopback although the cluster may span machines. Errors: those of tcp_stream_layer and
/// tls_stream_layer; invalid_config (`wrap_streams`, or a port beyond loopback with neither `tls`
/// nor `trust_network`).
Result<TcpPort> open_server_port(const std::shared_ptr<AsioRuntime>& runtime,
                                 const TcpTransportOptions& options);

/// hashicorp/raft's protocol on the port of open_server_port, with its errors. The port is bound
/// before this returns.
Result<std::shared_ptr<Transport>> tcp_transport(std::shared_ptr<AsioRuntime> runtime,
                                                 TcpTransportOptions options);

}  // namespace proa
