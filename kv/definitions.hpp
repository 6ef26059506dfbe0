#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "kv/data/hash.hpp"

namespace proa::kv {

/// Snapshots and entries have these numbers.
enum class Defined : std::uint8_t {
  script,     ///< by its SHA-1
  eviction,   ///< the order in which the scripts that EVAL has added are removed
  library,    ///< of FUNCTION LOAD
  function,   ///< of a library
  user,       ///< of ACL SETUSER
  importing,  ///< the progress of `proa import`
};
inline constexpr std::size_t kDefinedKinds = 6;

/// A name of Defined::importing. While it exists the time of the log stands still, so no key
/// expires, and commands with kWrite but without kInternal are refused.
inline constexpr std::string_view kFollowing = "following";

/// The text of Defined::user with this name, which no user can have, counts the changes of the
/// users.
inline constexpr std::string_view kUsersVersionName = " version";
std::uint64_t users_version_of(const Hash& users);  ///< 0 without that text

/// Replicated texts that belong to no database, by their names. A copy takes constant time.
/// Threads: one at a time for each copy.
class Definitions {
 public:
  /// Each change makes a new object, so a reader that keeps one can tell a change by the address.
  const std::shared_ptr<const Hash>& of(Defined kind) const {
    return all_[std::to_underlying(kind)];
  }
  /// Valid until the next change.
  std::optional<std::string_view> find(Defined kind, std::string_view name) const;
  /// `visit` gets each name and its text.
  void for_each(Defined kind, const auto& visit) const {
    of(kind)->for_each({}, [&](const Hash::Field& one) {
      visit(one.name, one.value);
      return true;
    });
  }
  std::uint64_t bytes() const { return bytes_; }  ///< of memory

  void set(Defined kind, std::string_view name, std::string_view text);
  bool erase(Defined kind, std::string_view name);
  void clear(Defined kind) { replace(kind, {}); }

 private:
  using All = std::array<std::shared_ptr<const Hash>, kDefinedKinds>;

  static All none();
  void replace(Defined kind, Hash texts);

  All all_ = none();
  std::uint64_t bytes_ = 0;
};

}  // namespace proa::kv
