#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "proa/base/host_port.hpp"
#include "proa/port/stream_layer.hpp"
#include "proa/runtime/asio_runtime.hpp"
#include "proa/runtime/tcp.hpp"
#include "proa/runtime/tcp/vanished_peers.hpp"

namespace proa::detail {

/// Accepts TCP connections on one port; for `localhost` on both loopback addresses, since clients
/// use one or the other. Its callbacks keep it alive until close(). Threads: the loop, except
/// bind().
class TcpListener : public std::enable_shared_from_this<TcpListener> {
 public:
  TcpListener(std::shared_ptr<AsioRuntime> runtime, const TcpOptions& options);

  /// Errors: invalid_config (unknown host name), io_error (the port is not available).
  Result<void> bind(const HostPort& address);
  boost::asio::ip::tcp::endpoint endpoint() const { return endpoint_; }
  std::vector<std::string> addresses() const;  ///< all that are bound; call it before accept()

  /// Errors: io_error (the system has no memory left).
  Result<void> accept(Fn<void(std::unique_ptr<Stream>)> accepted);
  void close();

 private:
  struct Port {
    UniqueFd bound = {};  ///< until accept()
    WatchedSocket socket = {};
    TimerId retry = {};
  };

  void accept_next(Port& port);
  void accept_some(Port& port);
  std::size_t connections() const { return static_cast<std::size_t>(slots_.use_count() - 1); }
  void take(UniqueFd socket);
  void accept_later(Port& port);
  void complain(LogLevel level, const std::string& text);
  Result<std::vector<boost::asio::ip::tcp::endpoint>> resolve(const HostPort& address);
  /// Adds a port that listens there.
  boost::system::error_code open(boost::asio::ip::tcp::endpoint at, bool both_families);

  std::shared_ptr<AsioRuntime> runtime_;
  std::list<Port> ports_ = {};
  boost::asio::ip::tcp::endpoint endpoint_;  ///< of the first port
  Fn<void(std::unique_ptr<Stream>)> accepted_;
  const std::size_t connections_max_;
  const std::size_t accepts_per_turn_max_;
  const bool low_priority_;
  std::shared_ptr<const void> slots_;  ///< each open connection holds a reference, which counts it
  VanishedPeers vanished_;
  Instant silent_until_ = {};  ///< complain() logs nothing before
};

}  // namespace proa::detail
