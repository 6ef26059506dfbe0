#include "proa/runtime/tcp/tcp_stream.hpp"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/base/host_port.hpp"
#include "proa/runtime/os/gather.hpp"
#include "proa/runtime/os/system_error.hpp"

namespace proa::detail {
namespace {

using boost::asio::ip::tcp;

/// Without any traffic, the failure of a peer's machine is detected after about a minute.
constexpr int kKeepaliveSeconds = 15;
constexpr int kKeepaliveProbes = 4;

bool is_not_now(int error_number) { return error_number == EAGAIN || error_number == EWOULDBLOCK; }

/// The kernel needs less time for a single piece if it is not in a list.
ssize_t send_pieces(int socket, std::span<iovec> pieces) {
  constexpr int kFlags = MSG_DONTWAIT | MSG_NOSIGNAL;
  if (pieces.size() == 1) {
    return ::send(socket, pieces.front().iov_base, pieces.front().iov_len, kFlags);
  }
  msghdr message = {};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  return ::sendmsg(socket, &message, kFlags);
}

bool set_option(int socket, int level, int name, int value) {
  return ::setsockopt(socket, level, name, &value, sizeof value) == 0;
}

}  // namespace

TcpStream::~TcpStream() {
  connection_->slot.reset();
  (void)connection_->socket.release();
}

Result<std::size_t> TcpStream::read_some(std::span<std::byte> buffer) {
  if (connection_->read_failed) return fail(*connection_->read_failed);
  if (buffer.empty()) return std::size_t{0};
  for (;;) {
    const ssize_t got =
        ::recv(connection_->socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got > 0) return static_cast<std::size_t>(got);
    if (got == 0) return end(connection_->read_failed, "was closed by the other end", 0);
    if (is_not_now(errno)) return std::size_t{0};
    if (errno != EINTR) return end(connection_->read_failed, "failed while reading", errno);
  }
}

Result<std::size_t> TcpStream::write_some(std::span<const ByteView> pieces) {
  if (connection_->write_failed) return fail(*connection_->write_failed);
  std::size_t done = 0;
  Gather gather(pieces);
  for (auto vectors = gather.next_call(); !vectors.empty(); vectors = gather.next_call()) {
    std::size_t offered = 0;
    for (const iovec& vector : vectors)
      offered += vector.iov_len;
    const ssize_t sent = send_pieces(connection_->socket.get(), vectors);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && is_not_now(errno)) break;
    if (sent < 0) return end(connection_->write_failed, "failed while writing", errno);
    done += static_cast<std::size_t>(sent);
    if (static_cast<std::size_t>(sent) < offered) break;  // the send buffer is full
    gather.written(static_cast<std::size_t>(sent));
  }
  return done;
}

// The callbacks run for errors too; the next read or write then returns them.
void TcpStream::when_readable(Fn<void()> callback) {
  connection_->socket.when_readable(std::move(callback));
}
void TcpStream::when_writable(Fn<void()> callback) {
  connection_->socket.when_writable(std::move(callback));
}

std::size_t TcpStream::unacknowledged_bytes() const {
  int bytes = 0;
  if (connection_->write_failed) return 0;
  if (::ioctl(connection_->socket.get(), SIOCOUTQ, &bytes) != 0) return 0;
  return static_cast<std::size_t>(std::max(bytes, 0));
}

bool TcpStream::was_reset() const {
  tcp_info info = {};
  socklen_t size = sizeof info;
  return ::getsockopt(connection_->socket.get(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
         info.tcpi_state == TCP_CLOSE;
}

Failure TcpStream::end(std::optional<Error>& failed, std::string_view what, int error_number) {
  std::string detail = "the connection with " + connection_->remote + " ";
  detail.append(what);
  if (error_number != 0) detail.append(": ").append(system_reason(error_number));
  failed = Error{.code = Errc::peer_unreachable, .detail = std::move(detail)};
  return fail(*failed);
}

Result<std::shared_ptr<TcpConnection>> make_tcp_connection(std::shared_ptr<SocketEvents> events,
                                                           UniqueFd socket) {
  const int file = socket.get();
  const tcp::endpoint remote = end_of(file, ::getpeername);
  auto connection = std::make_shared<TcpConnection>(text_of(remote));
  const bool set = remote.port() != 0 && set_option(file, IPPROTO_TCP, TCP_NODELAY, 1) &&
                   set_option(file, SOL_SOCKET, SO_KEEPALIVE, 1) &&
                   set_option(file, IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveSeconds) &&
                   set_option(file, IPPROTO_TCP, TCP_KEEPINTVL, kKeepaliveSeconds) &&
                   set_option(file, IPPROTO_TCP, TCP_KEEPCNT, kKeepaliveProbes) &&
                   connection->socket.open(std::move(events), std::move(socket));
  if (set) return connection;
  return fail(Errc::peer_unreachable, "a new connection failed at once: " + system_reason(errno));
}

tcp::endpoint end_of(int socket, int (*ask)(int, sockaddr*, socklen_t*)) {
  tcp::endpoint end;
  auto size = static_cast<socklen_t>(end.capacity());
  if (ask(socket, end.data(), &size) == 0) end.resize(size);
  return end;
}

std::string text_of(const tcp::endpoint& endpoint) {
  return to_string(HostPort{.host = endpoint.address().to_string(), .port = endpoint.port()});
}

}  // namespace proa::detail
