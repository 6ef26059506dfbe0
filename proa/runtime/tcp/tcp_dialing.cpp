#include "proa/runtime/tcp/tcp_dialing.hpp"

#include <sys/socket.h>

#include <boost/asio/error.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <deque>
#include <utility>

#include "proa/base/host_port.hpp"
#include "proa/runtime/loop/asio_context.hpp"
#include "proa/runtime/tcp/tcp_stream.hpp"

namespace proa::detail {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

/// The next address of a host name is tried after this time without an answer.
constexpr Duration kNextAddressAfter = std::chrono::milliseconds{250};

std::string_view hint_for(const ErrorCode& error) {
  if (error == asio::error::connection_refused) {
    return "; is the server running, and does it listen there?";
  }
  if (error == asio::error::timed_out || error == asio::error::host_unreachable ||
      error == asio::error::network_unreachable) {
    return "; check the address, the network between and its firewalls";
  }
  return "";
}

/// Of a socket whose connect has ended; 0: it is connected.
int connect_error(int socket) {
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) != 0) return errno;
  if (error != 0) return error;
  // A dial to a free port of this machine may get that port as its own and connect to itself.
  return end_of(socket, ::getsockname) == end_of(socket, ::getpeername) ? ECONNREFUSED : 0;
}

/// One connection attempt. Its callbacks keep it alive; the caller's Dialing ends it.
class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(std::shared_ptr<AsioRuntime> runtime, std::string address, Dialed done)
      : runtime_(std::move(runtime)), address_(std::move(address)), done_(std::move(done)) {}

  void begin(Duration limit) {
    timer_ = runtime_->start_timer(runtime_->now() + limit, [self = shared_from_this(), limit] {
      self->give_up("no answer within " + proa::to_string(limit),
                    hint_for(asio::error::make_error_code(asio::error::timed_out)));
    });
    const auto parsed = parse_host_port(address_);
    if (!parsed) return give_up_later(parsed.error().detail, "");
    resolve(*parsed);
  }

  /// Runs no callback from here on.
  void abandon() {
    done_ = nullptr;
    stop();
  }

 private:
  void resolve(const HostPort& address) {
    ErrorCode error;
    const auto numeric = asio::ip::make_address(address.host, error);
    if (!error) return connect(std::vector{tcp::endpoint{numeric, address.port}});
    lookup_ = runtime_->context().names->resolve(
        address.host, [weak = weak_from_this(), port = address.port](const auto& found) {
          if (const auto self = weak.lock()) self->resolved(found, port);
        });
  }

  void resolved(const HostResolver::Found& found, std::uint16_t port) {
    if (found.error) {
      return give_up("its host name cannot be resolved: " + found.error.message(),
                     "; check the name and this machine's name service");
    }
    std::vector<tcp::endpoint> endpoints;
    for (const asio::ip::address& address : found.addresses)
      endpoints.emplace_back(address, port);
    connect(std::move(endpoints));
  }

  void connect(std::vector<tcp::endpoint> endpoints) {
    endpoints_ = std::move(endpoints);
    connect_next();
  }

  /// Tries the next address. Earlier ones that have not answered yet may still connect.
  void connect_next() {
    runtime_->cancel_timer(std::exchange(next_timer_, {}));
    while (sockets_.size() < endpoints_.size()) {
      const std::size_t which = sockets_.size();
      if (!begin_connecting(sockets_.emplace_back(), endpoints_[which])) {
        if (which == 0) first_error_ = errno;
        continue;
      }
      ++connecting_;
      sockets_.back().when_writable([self = shared_from_this(), which] { self->connected(which); });
      if (sockets_.size() == endpoints_.size()) return;
      next_timer_ = runtime_->start_timer(runtime_->now() + kNextAddressAfter,
                                          [self = shared_from_this()] { self->connect_next(); });
      return;
    }
    if (connecting_ > 0) return;
    const ErrorCode why{first_error_, boost::system::system_category()};
    give_up_later(why.message(), hint_for(why));
  }

  /// False: see errno.
  bool begin_connecting(WatchedSocket& watched, const tcp::endpoint& to) {
    UniqueFd socket{
        ::socket(to.protocol().family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
    return socket.valid() &&
           (::connect(socket.get(), to.data(), static_cast<socklen_t>(to.size())) == 0 ||
            errno == EINPROGRESS) &&
           watched.open(runtime_->context().sockets, std::move(socket));
  }

  void connected(std::size_t which) {
    --connecting_;
    UniqueFd socket = sockets_[which].release();
    if (const int error = connect_error(socket.get()); error != 0) {
      if (which == 0) first_error_ = error;
      return connect_next();
    }
    auto connection = make_tcp_connection(runtime_->context().sockets, std::move(socket));
    if (!connection) return finish(fail(std::move(connection).error()));
    finish(std::unique_ptr<Stream>{std::make_unique<TcpStream>(*std::move(connection))});
  }

  void give_up_later(const std::string& why, std::string_view hint) {
    runtime_->loop().post([self = shared_from_this(), why, hint] { self->give_up(why, hint); });
  }

  void give_up(const std::string& why, std::string_view hint) {
    finish(fail(Errc::peer_unreachable,
                "cannot connect to " + address_ + ": " + why + std::string{hint}));
  }

  template <class Outcome>
  void finish(Outcome outcome) {
    if (!done_) return;
    Dialed done = std::move(done_);
    stop();
    done(std::move(outcome));
  }

  void stop() {
    runtime_->cancel_timer(timer_);
    runtime_->cancel_timer(next_timer_);
    lookup_ = nullptr;
    sockets_.clear();
  }

  std::shared_ptr<AsioRuntime> runtime_;
  const std::string address_;
  Dialed done_;
  std::shared_ptr<HostResolver::Callback> lookup_;
  std::vector<tcp::endpoint> endpoints_;
  std::deque<WatchedSocket> sockets_;  ///< one for each endpoint that was tried
  std::size_t connecting_ = 0;
  /// Reported if all fail: the name service puts addresses last that this machine cannot use.
  int first_error_ = EADDRNOTAVAIL;
  TimerId timer_ = {};
  TimerId next_timer_ = {};
};

class TcpDialing final : public Dialing {
 public:
  explicit TcpDialing(std::shared_ptr<Attempt> attempt) : attempt_(std::move(attempt)) {}
  ~TcpDialing() override { attempt_->abandon(); }

 private:
  std::shared_ptr<Attempt> attempt_;
};

}  // namespace

std::unique_ptr<Dialing> dial_tcp(std::shared_ptr<AsioRuntime> runtime,
                                  const ServerAddress& address, Duration limit, Dialed done) {
  auto attempt = std::make_shared<Attempt>(std::move(runtime), address.value, std::move(done));
  attempt->begin(limit);
  return std::make_unique<TcpDialing>(std::move(attempt));
}

}  // namespace proa::detail
