#pragma once

#include <openssl/x509.h>

#include <functional>
#include <string>

#include "proa/runtime/tls/tls_admission.hpp"

namespace proa::detail {

/// Whose certificate is expected.
struct TlsExpectation {
  std::string name = {};     ///< name or IP address that it must have; may be empty
  std::string ca_file = {};  ///< of TlsOptions, for messages
  std::function<bool(const CertifiedNames&)> admits = {};  ///< may be absent
  /// Runs if `admits` of the other side has refused this one. May be absent.
  std::function<void(const std::string& why)> not_admitted = {};
  bool asks_for_members = false;  ///< see TlsGate
};

/// Why OpenSSL refuses the certificate that it is verifying, and what to do.
std::string refusal_of(X509_STORE_CTX& verifying, const TlsExpectation& expected);

/// What an error of OpenSSL means between two servers, and what to do.
std::string tls_reason(unsigned long error);

CertifiedNames certified_names(const X509* certificate);

/// Of the subject, for messages.
std::string common_name(const X509* certificate);

/// `Dec 18 16:00:00 2026 GMT`
std::string text_of(const ASN1_TIME* time);

}  // namespace proa::detail
