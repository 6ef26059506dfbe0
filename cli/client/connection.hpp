#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "proa/base/result.hpp"
#include "proa/base/time.hpp"

struct ssl_st;  // NOLINT(readability-identifier-naming): that of OpenSSL

namespace proa::cli {

/// For a server of Redis. Its certificate must have the host of its address.
struct ClientTls {
  std::string ca_file = {};           ///< empty: the CAs of the system
  std::string certificate_file = {};  ///< empty: the client shows none
  std::string key_file = {};
};

/// A connection over TCP, with or without TLS. Blocking. Not usable after an error. Threads: one at
/// a time.
class Connection {
 public:
  /// `limit` holds for this call and for each wait of send(). Errors: peer_unreachable;
  /// invalid_config, for a file or a certificate.
  static Result<std::unique_ptr<Connection>> open(const std::string& address, Duration limit,
                                                  const std::optional<ClientTls>& tls = {});
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Errors: peer_unreachable, with Outcome::unknown.
  Result<void> send(std::string_view bytes);
  /// Appends bytes, and returns how many; 0 if none have come within `wait`.
  Result<std::size_t> receive(std::string& into, Duration wait);

 private:
  explicit Connection(std::string address) : address_(std::move(address)) {}
  Result<void> connect(Duration limit);
  Result<void> shake_hands(const ClientTls& tls);
  Failure lost(Outcome outcome, const std::string& what) const;

  std::string address_;  ///< host:port
  int socket_ = -1;
  ssl_st* tls_ = nullptr;
};

}  // namespace proa::cli
