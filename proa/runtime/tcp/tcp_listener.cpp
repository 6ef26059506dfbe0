#include "proa/runtime/tcp/tcp_listener.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>
#include <set>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/runtime/loop/asio_context.hpp"
#include "proa/runtime/os/system_error.hpp"
#include "proa/runtime/tcp/tcp_stream.hpp"

namespace proa::detail {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

constexpr Duration kAcceptAgainAfter = std::chrono::milliseconds{100};
constexpr Duration kComplainAgainAfter = std::chrono::minutes{1};

Failure bind_failure(const HostPort& address, const ErrorCode& why) {
  std::string detail = "cannot listen on " + to_string(address) + ": " + why.message();
  if (why == asio::error::address_in_use) {
    detail +=
        "; another process, perhaps a second copy of this server, listens there: stop it or "
        "choose another port";
  } else if (why == asio::error::access_denied) {
    detail += "; ports below 1024 need a privilege: choose a higher one";
  } else if (why == boost::system::errc::address_not_available) {
    detail += "; no interface of this machine has this address";
  } else if (why == asio::error::no_descriptors) {
    detail += "; raise the limit of open files (ulimit -n)";
  }
  return refused(Errc::io_error, std::move(detail));
}

/// With acceptor.open, a child of the embedding program would keep the port after this process.
ErrorCode open_socket(tcp::acceptor& acceptor, const tcp& protocol) {
  const int socket = ::socket(protocol.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return {errno, boost::system::system_category()};
  ErrorCode error;
  (void)acceptor.assign(protocol, socket, error);
  if (error) ::close(socket);
  return error;
}

}  // namespace

TcpListener::TcpListener(std::shared_ptr<AsioRuntime> runtime, const TcpOptions& options)
    : runtime_(std::move(runtime)),
      connections_max_(options.connections_max),
      accepts_per_turn_max_(options.accepts_per_turn_max),
      low_priority_(options.low_priority),
      slots_(std::make_shared<int>()),
      vanished_(runtime_) {}

/// One address, or both loopback addresses with that of IPv4 first.
Result<std::vector<tcp::endpoint>> TcpListener::resolve(const HostPort& address) {
  using Endpoints = std::vector<tcp::endpoint>;
  if (address.host.empty()) return Endpoints{{tcp::v6(), address.port}};
  ErrorCode error;
  const auto numeric = asio::ip::make_address(address.host, error);
  if (!error) return Endpoints{{numeric, address.port}};
  asio::io_context io;
  tcp::resolver resolver(io);
  const auto found =
      resolver.resolve(address.host, std::to_string(address.port), tcp::resolver::passive, error);
  if (error == asio::error::host_not_found_try_again) {
    return refused(Errc::io_error,
                   "cannot listen on " + to_string(address) +
                       ": no name server answers for its host name; try again later");
  }
  if (error || found.empty()) {  // after a boot, name servers may learn it only later
    return refused(Errc::io_error,
                   "cannot listen on " + to_string(address) +
                       ": the host name cannot be resolved: " + error.message() +
                       "; write an address of this machine, or try again when the name is known");
  }
  std::set<tcp::endpoint> all;  // in which IPv4 comes first
  for (const auto& entry : found)
    all.insert(entry.endpoint());
  const bool is_loopback =
      std::ranges::all_of(all, [](const tcp::endpoint& at) { return at.address().is_loopback(); });
  if (!is_loopback) return Endpoints{found.begin()->endpoint()};
  if (address.host == "localhost") {  // clients may know only one of them
    all.insert({asio::ip::address_v4::loopback(), address.port});
    all.insert({asio::ip::address_v6::loopback(), address.port});
  }
  return Endpoints{all.begin(), all.end()};
}

ErrorCode TcpListener::open(tcp::endpoint at, bool both_families) try {
  asio::io_context io;
  tcp::acceptor acceptor{io};
  ErrorCode error = open_socket(acceptor, at.protocol());
  if (error && both_families) {  // this machine has no IPv6
    at = tcp::endpoint{tcp::v4(), at.port()};
    error = open_socket(acceptor, at.protocol());
  }
  if (!error && at.address().is_v6())
    (void)acceptor.set_option(asio::ip::v6_only(!both_families), error);
  // Without reuse_address a restarted server could not bind while its old connections linger.
  if (!error) (void)acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) (void)acceptor.bind(at, error);
  if (!error) (void)acceptor.listen(tcp::acceptor::max_listen_connections, error);
  if (!error) (void)acceptor.native_non_blocking(true, error);
  if (!error) ports_.emplace_back().bound = UniqueFd{acceptor.release()};
  return error;
} catch (const boost::system::system_error& thrown) {  // the io_context opens files too
  return thrown.code();
}

Result<void> TcpListener::bind(const HostPort& address) {
  PROA_TRY(std::vector<tcp::endpoint> all, resolve(address));
  ErrorCode error;
  for (tcp::endpoint& at : all) {
    if (!ports_.empty()) at.port(endpoint_.port());
    const ErrorCode why = open(at, address.host.empty());
    if (!error || why == asio::error::address_in_use) error = why;
    if (ports_.size() == 1) endpoint_ = end_of(ports_.front().bound.get(), ::getsockname);
  }
  // A machine without IPv6 has only one of the two loopback addresses.
  if (ports_.empty() || error == asio::error::address_in_use) return bind_failure(address, error);
  return {};
}

std::vector<std::string> TcpListener::addresses() const {
  std::vector<std::string> all;
  for (const Port& port : ports_)
    all.push_back(text_of(end_of(port.bound.get(), ::getsockname)));
  return all;
}

Result<void> TcpListener::accept(Fn<void(std::unique_ptr<Stream>)> accepted) {
  PROA_ASSERT(!accepted_);
  if (!ports_.empty() && ports_.front().bound.get() < 0) {
    return refused(Errc::io_error,
                   "this port has been closed; a new node needs a new transport or stream layer");
  }
  accepted_ = std::move(accepted);
  for (Port& port : ports_) {
    if (!port.socket.open(runtime_->context().sockets, std::move(port.bound))) {
      return fail(Errc::io_error, "cannot wait for connections: " + system_reason(errno));
    }
    // Otherwise a client could be accepted again before its old connection is closed.
    if (low_priority_) port.socket.lower_priority();
    accept_next(port);
  }
  return {};
}

void TcpListener::close() {
  accepted_ = nullptr;
  vanished_.stop();
  for (Port& port : ports_) {
    runtime_->cancel_timer(port.retry);
    port.bound = {};
    (void)port.socket.release();
  }
}

void TcpListener::accept_next(Port& port) {
  port.socket.when_readable([self = shared_from_this(), &port] { self->accept_some(port); });
}

void TcpListener::accept_some(Port& port) {
  int error = 0;
  std::size_t count = 0;
  do {
    UniqueFd socket{::accept4(port.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
    error = socket.valid() ? 0 : errno;
    if (socket.valid()) take(std::move(socket));
    if (!accepted_) return;
  } while (error == 0 && ++count < accepts_per_turn_max_ && connections() < connections_max_);
  // The client may have gone meanwhile.
  const bool try_at_once = error == 0 || error == EAGAIN || error == ECONNABORTED || error == EINTR;
  if (try_at_once) return accept_next(port);
  complain(LogLevel::error, "cannot accept a connection: " + system_reason(error) +
                                "; trying again; if files ran out, raise the limit (ulimit -n)");
  accept_later(port);
}

void TcpListener::accept_later(Port& port) {
  port.retry =
      runtime_->start_timer(runtime_->now() + kAcceptAgainAfter,
                            [self = shared_from_this(), &port] { self->accept_next(port); });
}

/// The cause of a complaint usually lasts, and each new client would repeat it.
void TcpListener::complain(LogLevel level, const std::string& text) {
  const Instant now = runtime_->now();
  if (now < silent_until_) return;
  silent_until_ = now + kComplainAgainAfter;
  runtime_->context().logger->log(level, text + "; logged once a minute at most");
}

void TcpListener::take(UniqueFd socket) {
  const std::size_t open = connections();
  if (open >= connections_max_) {
    return complain(LogLevel::warn, "refusing connections: " + std::to_string(open) +
                                        " are open, the limit connections_max");
  }
  auto connection = make_tcp_connection(runtime_->context().sockets, std::move(socket));
  if (!connection) return;  // the other side has closed it
  (*connection)->slot = slots_;
  if (low_priority_) (*connection)->socket.lower_priority();
  vanished_.watch(*connection);
  accepted_(std::make_unique<TcpStream>(*std::move(connection)));
}

}  // namespace proa::detail
