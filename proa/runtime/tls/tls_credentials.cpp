#include "proa/runtime/tls/tls_credentials.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <tuple>

#include "proa/runtime/os/system_error.hpp"
#include "proa/runtime/tls/tls_engine.hpp"

namespace proa::detail {
namespace {

namespace ssl = boost::asio::ssl;
using ErrorCode = boost::system::error_code;

constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;

Result<std::string> read_file(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{
      std::fopen(path.c_str(), "re"), [](std::FILE* open) { return std::fclose(open); }};
  if (file == nullptr) return file_failure("read", path, errno);
  std::string text;
  std::array<char, 4096> buffer = {};
  while (const std::size_t count = std::fread(buffer.data(), 1, buffer.size(), file.get())) {
    text.append(buffer.data(), count);
    if (text.size() > kFileBytesMax)
      return refused(Errc::invalid_config, path + " is too large for a file with certificates");
  }
  if (std::ferror(file.get()) != 0) return file_failure("read", path, errno);
  return text;
}

Failure unusable(const std::string& path, const std::string& what, const ErrorCode& why) {
  return refused(Errc::invalid_config, path + " " + what + ": " + why.message());
}

/// Only ciphers with forward secrecy and authenticated encryption, as TLS 1.3 has them.
constexpr const char* kTls12Ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

/// Without sessions each connection verifies the certificates of both sides.
void set_protocol(SSL_CTX* context) {
  ::SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  ::SSL_CTX_set_cipher_list(context, kTls12Ciphers);
  ::SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  ::SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_num_tickets(context, 0);
}

using Verifying = std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)>;

/// For our own certificate with our own CA file. nullptr: no memory.
Verifying verifying_own(SSL_CTX* context) {
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get_extra_chain_certs(context, static_cast<void*>(&intermediates));
  Verifying verifying{::X509_STORE_CTX_new(), ::X509_STORE_CTX_free};
  if (verifying != nullptr &&
      ::X509_STORE_CTX_init(verifying.get(), ::SSL_CTX_get_cert_store(context),
                            ::SSL_CTX_get0_certificate(context), intermediates) != 1) {
    verifying.reset();
  }
  return verifying;
}

/// Follows the chain of our own certificate as far as our own CA file leads.
std::shared_ptr<X509> first_to_expire(SSL_CTX* context) {
  X509* first = ::SSL_CTX_get0_certificate(context);
  if (const Verifying verifying = verifying_own(context)) {
    std::ignore = ::X509_verify_cert(verifying.get());  // the other side judges the chain
    ::ERR_clear_error();
    const STACK_OF(X509)* const chain = ::X509_STORE_CTX_get0_chain(verifying.get());
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      X509* const next = sk_X509_value(chain, i);
      if (::ASN1_TIME_compare(::X509_get0_notAfter(next), ::X509_get0_notAfter(first)) < 0)
        first = next;
    }
  }
  ::X509_up_ref(first);
  return {first, ::X509_free};
}

}  // namespace

Result<TlsFiles> read_tls_files(const TlsOptions& options) {
  TlsFiles files;
  if (options.certificate_file.empty()) {
    return refused(Errc::invalid_config,
                   "the path of the certificates is empty; give their directory, or remove --tls "
                   "and PROA_TLS to connect without TLS");
  }
  if (options.asks_for_certificate) {
    PROA_TRY(files.authorities, read_file(options.ca_file));
  }
  PROA_TRY(files.certificate, read_file(options.certificate_file));
  PROA_TRY(files.key, read_file(options.key_file));
  return files;
}

Result<std::shared_ptr<TlsCredentials>> make_tls_credentials(const TlsOptions& options,
                                                             const TlsFiles& files) {
  auto credentials = std::make_shared<TlsCredentials>();
  credentials->files = files;
  ssl::context& context = credentials->context;
  set_protocol(context.native_handle());
  ErrorCode error;
  if (options.asks_for_certificate)
    (void)context.add_certificate_authority(boost::asio::buffer(files.authorities), error);
  if (error) return unusable(options.ca_file, "holds no certificates of a CA", error);
  // Each CA of the file is trusted, also one that is no root.
  ::X509_STORE_set_flags(::SSL_CTX_get_cert_store(context.native_handle()),
                         X509_V_FLAG_PARTIAL_CHAIN);
  (void)context.use_certificate_chain(boost::asio::buffer(files.certificate), error);
  if (error)
    return unusable(options.certificate_file, "holds no certificate that can be used", error);
  // OpenSSL would ask for a passphrase on the terminal.
  (void)context.set_password_callback([](std::size_t, auto) { return std::string{}; }, error);
  (void)context.use_private_key(boost::asio::buffer(files.key), ssl::context::pem, error);
  if (error) {
    return unusable(options.key_file, "is not the private key of " + options.certificate_file,
                    error);
  }
  // OpenSSL compares a key only with a certificate of the same algorithm.
  credentials->own = ::SSL_CTX_get0_certificate(context.native_handle());
  if (credentials->own == nullptr) {
    return refused(Errc::invalid_config, options.key_file + " is not the private key of " +
                                             options.certificate_file +
                                             ": it has another algorithm");
  }
  credentials->first_to_expire = first_to_expire(context.native_handle());
  credentials->names = certified_names(credentials->own);
  if (!options.asks_for_certificate) return credentials;
  ::SSL_CTX_set_alpn_select_cb(context.native_handle(), TlsEngine::select_protocol, nullptr);
  (void)context.set_verify_mode(ssl::verify_peer | ssl::verify_fail_if_no_peer_cert, error);
  if (error) return unusable(options.ca_file, "cannot be used", error);
  return credentials;
}

}  // namespace proa::detail
