#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace proa::server {

/// Who may use the port for Redis clients. It never gives the password out.
class Access {
 public:
  Access() = default;  ///< every client may
  /// Clients of all machines may, with this password.
  static Access with_password(std::string password) { return {std::move(password), false}; }
  /// As Redis's protected mode.
  static Access only_this_machine() { return {{}, true}; }

  /// The error for a client at this address, which is then disconnected. Empty: it may stay.
  std::string_view refusal_of(std::string_view remote) const;
  bool needs_password() const { return !password_.empty(); }
  /// As in Redis, the user `default` may log in with any password if none is set. The time depends
  /// only on the length of `password`.
  bool accepts(std::string_view user, std::string_view password) const;

 private:
  Access(std::string password, bool only_this_machine)
      : password_(std::move(password)), only_this_machine_(only_this_machine) {}

  std::string password_ = {};
  bool only_this_machine_ = false;
};

}  // namespace proa::server
