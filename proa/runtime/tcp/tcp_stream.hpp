#pragma once

#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <optional>
#include <string>

#include "proa/port/stream_layer.hpp"
#include "proa/runtime/loop/socket_events.hpp"

namespace proa::detail {

/// The state of a TcpStream. VanishedPeers looks at it. Threads: the loop.
struct TcpConnection {
  explicit TcpConnection(std::string other_end) : remote(std::move(other_end)) {}

  WatchedSocket socket;
  const std::string remote;
  std::optional<Error> read_failed;  ///< set once reading has ended; every later read returns it
  std::optional<Error> write_failed;
  std::shared_ptr<const void> slot;  ///< of the limit on accepted connections
};

/// A TCP connection. Reads and writes are system calls on the caller's memory, without a buffer in
/// between. Threads: the loop.
class TcpStream final : public Stream {
 public:
  explicit TcpStream(std::shared_ptr<TcpConnection> connection)
      : connection_(std::move(connection)) {}
  ~TcpStream() override;

  Result<std::size_t> read_some(std::span<std::byte> buffer) override;
  Result<std::size_t> write_some(std::span<const ByteView> pieces) override;
  void when_readable(Fn<void()> callback) override;
  void when_writable(Fn<void()> callback) override;
  std::size_t unacknowledged_bytes() const override;
  bool was_reset() const override;
  std::string remote() const override { return connection_->remote; }

 private:
  Failure end(std::optional<Error>& failed, std::string_view what, int error_number);

  std::shared_ptr<TcpConnection> connection_;
};

/// Sets no-delay and keepalive on the socket, which does not block. Wrap the connection in a
/// TcpStream.
Result<std::shared_ptr<TcpConnection>> make_tcp_connection(std::shared_ptr<SocketEvents> events,
                                                           UniqueFd socket);

/// `ask`: getsockname for this end of a socket, getpeername for the other one. On an error the
/// port is 0; see errno.
boost::asio::ip::tcp::endpoint end_of(int socket, int (*ask)(int, sockaddr*, socklen_t*));

std::string text_of(const boost::asio::ip::tcp::endpoint& endpoint);

}  // namespace proa::detail
