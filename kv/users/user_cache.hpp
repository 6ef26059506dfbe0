#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kv/data/hash.hpp"
#include "kv/users/user.hpp"

namespace proa::kv {

/// Parses the texts of Defined::user, each when it is first needed. Threads: one at a time.
class UserCache {
 public:
  /// False: it has these already. A user whose text is the same stays the same object.
  bool set_texts(const std::shared_ptr<const Hash>& texts);

  /// nullptr: there is no such user. `default` always exists.
  std::shared_ptr<const User> find(std::string_view name);
  std::vector<std::string> names() const;             ///< sorted
  std::uint64_t version() const { return version_; }  ///< 0: no user was ever changed

 private:
  struct Parsed {
    std::string text = {};
    std::shared_ptr<const User> user = {};
  };

  std::string_view text_of_user(std::string_view name) const;

  std::shared_ptr<const Hash> texts_ = std::make_shared<const Hash>();
  std::uint64_t version_ = 0;
  std::map<std::string, Parsed, std::less<>> parsed_ = {};
};

}  // namespace proa::kv
