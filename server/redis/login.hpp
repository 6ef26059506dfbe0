#pragma once

#include <optional>
#include <string_view>

#include "proa/base/fn.hpp"

namespace proa::server {

struct Session;

struct Credentials {
  std::optional<std::string_view> user = {};  ///< nothing: `default`, which must have a password
  std::string_view password = {};
};

/// For a command that runs alone. Replies an error, or runs `logged_in` to write the reply; both
/// now or later. After a failure, a client that has logged in before stays so.
void log_in(Session& session, const Credentials& credentials, Fn<void(Session&)> logged_in);
/// Whether log_in would succeed in a transaction.
bool logs_in_at_once(const Session& session, const Credentials& credentials);

}  // namespace proa::server
