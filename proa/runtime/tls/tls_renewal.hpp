#pragma once

#include <memory>
#include <string>

#include "proa/runtime/tls/tls_credentials.hpp"

namespace proa::detail {

/// Changed files that replace those in use.
struct TlsRenewal {
  std::shared_ptr<TlsCredentials> credentials = {};  ///< nullptr: the files have not changed
  std::string warning = {};                          ///< may be empty
};

/// Reads the files. It refuses changed ones that fail a handshake with themselves which `in_use`
/// passes. Open connections go on, so otherwise only the next restart or election would show the
/// fault. Blocking: OpenSSL takes a long time for a file with many CAs.
/// @param in_use    other threads may make connections with it meanwhile
/// @param own_host  a certificate that loses this name gets a warning; may be empty
/// Errors: io_error, invalid_config.
Result<TlsRenewal> read_tls_renewal(const TlsOptions& options, TlsCredentials& in_use,
                                    const std::string& own_host);

}  // namespace proa::detail
