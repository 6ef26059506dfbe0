#pragma once

#include <openssl/x509.h>

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>

#include "proa/runtime/tls.hpp"
#include "proa/runtime/tls/tls_admission.hpp"

namespace proa::detail {

/// The content of the files that TlsOptions names.
struct TlsFiles {
  std::string authorities = {};
  std::string certificate = {};
  std::string key = {};
  friend bool operator==(const TlsFiles&, const TlsFiles&) = default;
};

/// Blocking. Errors: io_error.
Result<TlsFiles> read_tls_files(const TlsOptions& options);

/// What a server shows to others and whom it accepts.
struct TlsCredentials {
  TlsFiles files = {};  ///< from which they were made
  boost::asio::ssl::context context{boost::asio::ssl::context::tls};
  X509* own = nullptr;                         ///< our own certificate; `context` keeps it
  CertifiedNames names = {};                   ///< of `own`
  std::shared_ptr<X509> first_to_expire = {};  ///< of `own` and the CAs above it
};

/// Errors: invalid_config, with the file.
Result<std::shared_ptr<TlsCredentials>> make_tls_credentials(const TlsOptions& options,
                                                             const TlsFiles& files);

}  // namespace proa::detail
