#pragma once

#include <openssl/x509.h>

#include <string>

namespace proa::detail {

/// Whose certificate is expected, for messages.
struct TlsExpectation {
  std::string name = {};     ///< name or IP address that it must have; may be empty
  std::string ca_file = {};  ///< of TlsOptions
};

/// Why OpenSSL refuses the certificate that it is verifying, and what to do.
std::string refusal_of(X509_STORE_CTX& verifying, const TlsExpectation& expected);

/// What an error of OpenSSL means between two servers, and what to do.
std::string tls_reason(unsigned long error);

/// Of the subject, for messages.
std::string common_name(const X509* certificate);

/// `Dec 18 16:00:00 2026 GMT`
std::string text_of(const ASN1_TIME* time);

}  // namespace proa::detail
