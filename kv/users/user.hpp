#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kv/users/selector.hpp"

namespace proa::kv {

// These limits belong to the level.
inline constexpr std::size_t kUsersMax = 10'000;
inline constexpr std::size_t kUserNameBytesMax = 256;
/// Of the rules of a user, and of those in one request.
inline constexpr std::size_t kUserBytesMax = std::size_t{64} << 10;

inline constexpr std::string_view kDefaultUser = "default";

/// A user of ACL.
struct User {
  /// The version of the users that has added it. It tells a user from a deleted one of its name.
  std::uint64_t created = 0;
  bool is_on = false;
  bool needs_password = true;
  bool skips_sanitizing = false;  ///< has no effect
  std::vector<std::string> password_hashes = {};
  std::vector<Selector> selectors = std::vector<Selector>(1);  ///< the first has no parentheses

  static User unchanged_default();
  /// From stored(). Other texts give a user without rights.
  static User from_stored(std::string_view text);

  /// Returns why the rule is refused, in Redis's words. Empty: it is applied. Passwords must be
  /// hashes, and a selector is one rule. Proa's own rule `?hash` is `#hash` for a user with
  /// `nopass`, and nothing for others.
  std::string_view apply(std::string_view rule);

  std::vector<std::string_view> flags() const;
  std::string rules() const;  ///< as ACL LIST shows them
  std::string stored() const;
  /// An empty hash stands for no password.
  bool accepts(std::string_view password_hash) const;
  bool may_do_everything() const;

  friend bool operator==(const User&, const User&) = default;
};

/// The error replies of ACL SETUSER. They show no password and no hash.
std::string refusal_of_rule(std::string_view rule, std::string_view why);
std::string_view shown_rule(std::string_view rule);
/// For a name or rules that no user can have. Empty: there is no such reason.
std::string refusal_of_name_or_size(std::string_view name, std::size_t rule_bytes);

}  // namespace proa::kv
