#include "proa/runtime/tls/tls_engine.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <tuple>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/base/host_port.hpp"

namespace proa::detail {
namespace {

/// What encryption adds to one write at most, also if the other side asks for short records.
constexpr std::size_t kAddedBytesMax = 4096;

/// Has OpenSSL compare the certificate with a host name or an IP address. False: a certificate
/// cannot have this name.
bool expect_name(SSL* connection, const std::string& name) {
  X509_VERIFY_PARAM* const expected = ::SSL_get0_param(connection);
  ::X509_VERIFY_PARAM_set_hostflags(
      expected, X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  boost::system::error_code not_numeric;
  const auto address = boost::asio::ip::make_address(name, not_numeric);
  const auto expect_ip = [expected](const auto& bytes) {
    return ::X509_VERIFY_PARAM_set1_ip(expected, bytes.data(), bytes.size()) == 1;
  };
  if (!not_numeric && address.is_v4()) return expect_ip(address.to_v4().to_bytes());
  if (!not_numeric) return expect_ip(address.to_v6().to_bytes());
  if (name.starts_with('.')) return false;  // it would match all names below it
  std::string host{without_final_dot(name)};
  const std::string with_dot = host + ".";
  // A proxy may choose the server by this name (SNI). The macro for it has a cast of C.
  const bool is_sent = ::SSL_is_server(connection) == 1 || host.contains('*') ||
                       ::SSL_ctrl(connection, SSL_CTRL_SET_TLSEXT_HOSTNAME,
                                  TLSEXT_NAMETYPE_host_name, host.data()) == 1;
  return is_sent && ::X509_VERIFY_PARAM_set1_host(expected, host.data(), host.size()) == 1 &&
         ::X509_VERIFY_PARAM_add1_host(expected, with_dot.data(), with_dot.size()) == 1;
}

const unsigned char* members_protocol() {
  return reinterpret_cast<const unsigned char*>(kMembersProtocol.data());
}

}  // namespace

// ---- Beginning and end ----

TlsEngine::TlsEngine(SSL_CTX& context, TlsSide side, TlsExpectation expected)
    : expected_(std::move(expected)), ssl_(::SSL_new(&context), ::SSL_free) {
  BIO* inner = nullptr;
  BIO* outer = nullptr;
  if (ssl_ == nullptr || SSL_set_app_data(ssl_.get(), this) != 1 ||
      ::BIO_new_bio_pair(&inner, kBufferBytes, &outer, kBufferBytes) != 1) {
    fail_with("OpenSSL has no memory for the connection");
    return;
  }
  buffers_.reset(outer);
  ::SSL_set_bio(ssl_.get(), inner, inner);
  ::SSL_set_verify(ssl_.get(), ::SSL_get_verify_mode(ssl_.get()), on_verified);
  side == TlsSide::dials ? ::SSL_set_connect_state(ssl_.get()) : ::SSL_set_accept_state(ssl_.get());
  if (!expected_.name.empty() && !expect_name(ssl_.get(), expected_.name))
    fail_with("'" + expected_.name + "' is no name that a certificate can have");
  if (expected_.asks_for_members &&
      ::SSL_set_alpn_protos(ssl_.get(), members_protocol(), kMembersProtocol.size()) != 0)
    fail_with("OpenSSL has no memory for the connection");
}

int TlsEngine::select_protocol(SSL* /*connection*/, const unsigned char** selected,
                               unsigned char* bytes, const unsigned char* offered,
                               unsigned int offered_bytes, void* /*unused*/) {
  if (!std::ranges::equal(std::span{offered, offered_bytes},
                          std::span{members_protocol(), kMembersProtocol.size()}))
    return SSL_TLSEXT_ERR_NOACK;
  *selected = &offered[1];
  *bytes = offered[0];
  return SSL_TLSEXT_ERR_OK;
}

bool TlsEngine::is_for_members() const {
  const unsigned char* protocol = nullptr;
  unsigned int bytes = 0;
  ::SSL_get0_alpn_selected(ssl_.get(), &protocol, &bytes);
  return bytes > 0;
}

int TlsEngine::on_verified(int accepted, X509_STORE_CTX* verifying) {
  const auto* const ssl = static_cast<const SSL*>(
      ::X509_STORE_CTX_get_ex_data(verifying, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
  TlsEngine& self = *static_cast<TlsEngine*>(SSL_get_app_data(ssl));
  if (accepted != 0 && ::X509_STORE_CTX_get_error_depth(verifying) == 0) {  // the last call
    self.other_side_ = certified_names(::X509_STORE_CTX_get0_cert(verifying));
    if (!self.expected_.admits || self.expected_.admits(self.other_side_)) return accepted;
    ::X509_STORE_CTX_set_error(verifying, X509_V_ERR_CERT_REVOKED);  // its alert tells the reason
    accepted = 0;
  }
  if (accepted == 0) self.failure_ = refusal_of(*verifying, self.expected_);
  return accepted;
}

void TlsEngine::continue_handshake() {
  if (stage_ != Stage::handshake) return;
  ::ERR_clear_error();
  if (succeeded(::SSL_do_handshake(ssl_.get()))) stage_ = Stage::open;
}

void TlsEngine::close() {
  if (stage_ == Stage::handshake || stage_ == Stage::failed) return;
  std::ignore = ::SSL_shutdown(ssl_.get());  // the peer also sees the plain stream end
  ::ERR_clear_error();
}

/// The errors of the thread must be cleared before the call that gives `result`: OpenSSL would take
/// one of the embedding program for its own.
bool TlsEngine::succeeded(int result) {
  if (result == 1) return true;
  switch (::SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      break;
    case SSL_ERROR_ZERO_RETURN:
      stage_ = Stage::closed;
      break;
    case SSL_ERROR_WANT_WRITE:
      fail_with(stage_ == Stage::handshake
                    ? "the certificates of this side are too large; use less than 100 KiB"
                    : "the other side sends, but does not read");
      break;
    default:
      const unsigned long error = ::ERR_get_error();
      fail_with(tls_reason(error));
      if (ERR_GET_REASON(error) == SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED && expected_.not_admitted)
        expected_.not_admitted(failure_);
  }
  return false;
}

void TlsEngine::fail_with(std::string why) {
  stage_ = Stage::failed;
  if (failure_.empty()) failure_ = std::move(why);
  ::ERR_clear_error();
}

// ---- Bytes without encryption ----

bool TlsEngine::has_input() const {
  return stage_ == Stage::open &&
         (::SSL_has_pending(ssl_.get()) == 1 || ::BIO_ctrl_wpending(buffers_.get()) > 0);
}

bool TlsEngine::can_read() {
  if (!has_input()) return false;
  if (::SSL_pending(ssl_.get()) > 0) return true;
  std::byte first = {};
  std::size_t count = 0;
  ::ERR_clear_error();
  return succeeded(::SSL_peek_ex(ssl_.get(), &first, 1, &count));
}

std::size_t TlsEngine::read(std::span<std::byte> buffer) {
  std::size_t done = 0;
  while (done < buffer.size() && has_input()) {
    std::size_t count = 0;
    ::ERR_clear_error();
    if (!succeeded(::SSL_read_ex(ssl_.get(), &buffer[done], buffer.size() - done, &count))) break;
    done += count;
  }
  return done;
}

bool TlsEngine::can_write() const {
  return (stage_ == Stage::open || stage_ == Stage::closed) && !write_needs_input_ &&
         unsent_bytes() + kRecordBytesMax + kAddedBytesMax <= kBufferBytes;
}

bool TlsEngine::write(ByteView record) {
  PROA_ASSERT(!record.empty() && record.size() <= kRecordBytesMax);
  std::size_t count = 0;
  ::ERR_clear_error();
  if (succeeded(::SSL_write_ex(ssl_.get(), record.data(), record.size(), &count))) return true;
  write_needs_input_ = true;
  return false;
}

// ---- Encrypted bytes ----

std::span<std::byte> TlsEngine::space() {
  char* begin = nullptr;
  const int size = ::BIO_nwrite0(buffers_.get(), &begin);
  return std::as_writable_bytes(std::span{begin, static_cast<std::size_t>(std::max(size, 0))});
}

void TlsEngine::received(std::size_t bytes) {
  const int added = ::BIO_nwrite(buffers_.get(), nullptr, static_cast<int>(bytes));
  PROA_ASSERT(added == static_cast<int>(bytes));
  write_needs_input_ = false;
}

std::size_t TlsEngine::unsent_bytes() const {
  return buffers_ == nullptr ? 0 : ::BIO_ctrl_pending(buffers_.get());
}

ByteView TlsEngine::unsent() {
  char* begin = nullptr;
  const int size = ::BIO_nread0(buffers_.get(), &begin);
  return std::as_bytes(std::span{begin, static_cast<std::size_t>(std::max(size, 0))});
}

void TlsEngine::sent(std::size_t bytes) {
  const int removed = ::BIO_nread(buffers_.get(), nullptr, static_cast<int>(bytes));
  PROA_ASSERT(removed == static_cast<int>(bytes));
}

}  // namespace proa::detail
