#include "cli/client/connection.hpp"

#include <netdb.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>

#include "proa/base/host_port.hpp"

namespace proa::cli {
namespace {

using Addresses = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;
using TlsContext = std::unique_ptr<SSL_CTX, decltype(&::SSL_CTX_free)>;

constexpr std::size_t kReceivedBytesMax = std::size_t{64} << 10;

Addresses resolve(const std::string& address) {
  const HostPort parts = parse_host_port(address).value_or(HostPort{});
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(parts.port);
  if (::getaddrinfo(parts.host.c_str(), port.c_str(), &wanted, &found) != 0) found = nullptr;
  return {found, &::freeaddrinfo};
}

void set_limit(int socket, Duration limit) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(limit);
  const auto rest = std::chrono::duration_cast<std::chrono::microseconds>(limit - seconds);
  const timeval time{.tv_sec = seconds.count(), .tv_usec = rest.count()};
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time);
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof time);
}

/// Why the last call of the system or of OpenSSL has failed.
std::string reason_of_failure() {
  const int number = errno;
  const char* const of_tls = ::ERR_reason_error_string(::ERR_peek_error());
  ::ERR_clear_error();
  if (of_tls != nullptr) return of_tls;
  return number == 0 ? "the connection was closed" : std::strerror(number);
}

Result<TlsContext> context_for(const ClientTls& tls) {
  TlsContext context{::SSL_CTX_new(::TLS_client_method()), &::SSL_CTX_free};
  const auto unusable = [](const std::string& what) {
    return refused(Errc::invalid_config, "cannot use " + what + ": " + reason_of_failure());
  };
  if (context == nullptr) return unusable("TLS");
  SSL_CTX* const all = context.get();
  if (tls.ca_file.empty() && ::SSL_CTX_set_default_verify_paths(all) != 1)
    return unusable("the CAs of the system");
  if (!tls.ca_file.empty() && ::SSL_CTX_load_verify_file(all, tls.ca_file.c_str()) != 1)
    return unusable(tls.ca_file);
  ::SSL_CTX_set_verify(all, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_min_proto_version(all, TLS1_2_VERSION);
  SSL_CTX_clear_mode(all, SSL_MODE_AUTO_RETRY);  // a read returns after a record without data
  if (tls.certificate_file.empty()) return context;
  if (::SSL_CTX_use_certificate_chain_file(all, tls.certificate_file.c_str()) != 1)
    return unusable(tls.certificate_file);
  if (::SSL_CTX_use_PrivateKey_file(all, tls.key_file.c_str(), SSL_FILETYPE_PEM) != 1)
    return unusable(tls.key_file);
  return context;
}

}  // namespace

Result<std::unique_ptr<Connection>> Connection::open(const std::string& address, Duration limit,
                                                     const std::optional<ClientTls>& tls) {
  std::unique_ptr<Connection> connection{new Connection{address}};
  PROA_TRY(connection->connect(limit));
  if (tls) PROA_TRY(connection->shake_hands(*tls));
  return connection;
}

Connection::~Connection() {
  ::SSL_free(tls_);
  if (socket_ >= 0) ::close(socket_);
}

Failure Connection::lost(Outcome outcome, const std::string& what) const {
  const std::string why = reason_of_failure();
  return fail(Error{.code = Errc::peer_unreachable,
                    .outcome = outcome,
                    .detail = address_ + ": cannot " + what + ": " + why});
}

Result<void> Connection::connect(Duration limit) {
  const Addresses addresses = resolve(address_);
  int first_error = EHOSTUNREACH;  // addresses that this machine cannot use come last
  for (const addrinfo* at = addresses.get(); at != nullptr; at = at->ai_next) {
    socket_ = ::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (socket_ >= 0) {
      set_limit(socket_, limit);
      const int one = 1;
      ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
      if (::connect(socket_, at->ai_addr, at->ai_addrlen) == 0) return {};
    }
    if (at == addresses.get()) first_error = errno;
    if (socket_ >= 0) ::close(socket_);
    socket_ = -1;
  }
  errno = first_error;
  return lost(Outcome::not_executed, "connect");
}

Result<void> Connection::shake_hands(const ClientTls& tls) {
  PROA_TRY(const TlsContext context, context_for(tls));
  std::string host{without_final_dot(parse_host_port(address_).value_or(HostPort{}).host)};
  tls_ = ::SSL_new(context.get());
  if (tls_ == nullptr || ::SSL_set_fd(tls_, socket_) != 1)
    return lost(Outcome::not_executed, "begin TLS");
  if (::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(tls_), host.c_str()) != 1) {
    ::ERR_clear_error();
    if (::SSL_set1_host(tls_, host.c_str()) != 1 ||
        ::SSL_ctrl(tls_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data()) != 1)
      return lost(Outcome::not_executed, "begin TLS");
  }
  errno = 0;
  if (::SSL_connect(tls_) == 1) return {};
  const auto verdict = ::SSL_get_verify_result(tls_);
  if (verdict == X509_V_OK) return lost(Outcome::not_executed, "begin TLS");
  ::ERR_clear_error();
  return refused(Errc::invalid_config, "the certificate of " + address_ + " is not accepted: " +
                                           ::X509_verify_cert_error_string(verdict));
}

Result<void> Connection::send(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t count = std::min<std::size_t>(bytes.size(), INT_MAX);
    errno = 0;
    const ssize_t sent = tls_ != nullptr ? ::SSL_write(tls_, bytes.data(), static_cast<int>(count))
                                         : ::send(socket_, bytes.data(), count, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return lost(Outcome::unknown, "send");
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return {};
}

Result<std::size_t> Connection::receive(std::string& into, Duration wait) {
  if (tls_ == nullptr || ::SSL_pending(tls_) == 0) {
    pollfd watched{.fd = socket_, .events = POLLIN, .revents = 0};
    const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(wait).count();
    int ready = -1;
    do {
      ready = ::poll(&watched, 1, static_cast<int>(std::min<std::int64_t>(milliseconds, INT_MAX)));
    } while (ready < 0 && errno == EINTR);
    if (ready < 0) return lost(Outcome::unknown, "receive");
    if (ready == 0) return 0;
  }
  std::array<char, kReceivedBytesMax>
      buffer;  // NOLINT(*-member-init): only read where it is filled
  errno = 0;
  const ssize_t count = tls_ != nullptr ? ::SSL_read(tls_, buffer.data(), int{kReceivedBytesMax})
                                        : ::recv(socket_, buffer.data(), buffer.size(), 0);
  if (count > 0) {
    into.append(buffer.data(), static_cast<std::size_t>(count));
    return static_cast<std::size_t>(count);
  }
  if (tls_ != nullptr && ::SSL_get_error(tls_, static_cast<int>(count)) == SSL_ERROR_WANT_READ)
    return 0;
  return lost(Outcome::unknown, "receive");
}

}  // namespace proa::cli
