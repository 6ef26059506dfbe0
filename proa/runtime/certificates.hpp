#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "proa/base/result.hpp"
#include "proa/base/time.hpp"

namespace proa {

/// The name of the CA of `proa tls init`. Its certificates count for the server that they name
/// first.
inline constexpr std::string_view kProaCaName = "Proa CA";
/// A certificate with this host may connect to each server, though it is that of no member.
inline constexpr std::string_view kOperatorHost = "operator.proa.invalid";

/// A certificate and its private key, both in PEM format.
struct CertifiedKey {
  std::string certificate = {};
  std::string key = {};
};

struct CertificateOptions {
  std::string name = {};                         ///< the common name; for a server also a host name
  std::vector<std::string> hosts = {};           ///< further names and IP addresses of a server
  Duration valid_from = -std::chrono::hours{1};  ///< from now; clocks of other machines may differ
  Duration valid_until = std::chrono::hours{24 * 365};  ///< from now
};

/// Makes a certification authority (CA), for the certificates of one cluster. Errors:
/// invalid_config (the name), io_error (OpenSSL).
Result<CertifiedKey> make_ca(const CertificateOptions& options);

/// Makes a certificate with which a server accepts connections and connects to others. Errors:
/// invalid_config (a name, or `ca`), io_error (OpenSSL).
Result<CertifiedKey> make_server_certificate(const CertifiedKey& ca,
                                             const CertificateOptions& options);

}  // namespace proa
