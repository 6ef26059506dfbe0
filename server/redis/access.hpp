#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace proa::server {

/// What the settings of this server say about who may use the port for Redis clients. See Users for
/// the rest.
class Access {
 public:
  Access() = default;  ///< every client may
  /// Clients of all machines may. The user `default` has this password instead of `nopass`.
  static Access with_password(std::string_view password);
  /// As Redis's protected mode.
  static Access only_this_machine() { return {{}, true}; }
  /// For clients of this machine, `default` is then as if ACL SETUSER had never changed it.
  void unlock_default_user() { unlocks_default_user_ = true; }

  /// The error for a client at this address, which is then disconnected. Empty: it may stay.
  std::string_view refusal_of(std::string_view remote) const;
  bool unlocks_default_user_for(std::string_view remote) const;
  const std::string& password_hash() const { return password_hash_; }  ///< empty: none

 private:
  Access(std::string password_hash, bool only_this_machine)
      : password_hash_(std::move(password_hash)), only_this_machine_(only_this_machine) {}

  std::string password_hash_ = {};
  bool only_this_machine_ = false;
  bool unlocks_default_user_ = false;
};

}  // namespace proa::server
