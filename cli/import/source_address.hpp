#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/client/connection.hpp"
#include "proa/base/result.hpp"

namespace proa::cli {

/// A server of Redis or Valkey that an import follows.
struct SourceAddress {
  std::string address = {};  ///< host:port
  std::string user = {};     ///< empty: the default user
  std::string password = {};
  std::optional<ClientTls> tls = {};

  std::string url() const;  ///< without the password
};

/// Also true for a mistyped URL, so that no message takes it for a path and shows its password.
bool looks_like_url(std::string_view text);
/// `redis[s]://[[user][:password]@]host[:port]`; a `%` and two digits stand for a byte of the user
/// or password. Errors: invalid_config; it shows no part of the text.
Result<SourceAddress> parse_source_url(std::string_view text);

}  // namespace proa::cli
