#include "kv/users/user_cache.hpp"

#include <algorithm>

#include "kv/definitions.hpp"

namespace proa::kv {

bool UserCache::set_texts(const std::shared_ptr<const Hash>& texts) {
  if (texts == texts_) return false;
  texts_ = texts;
  version_ = users_version_of(*texts_);
  std::erase_if(parsed_,
                [this](const auto& one) { return text_of_user(one.first) != one.second.text; });
  return true;
}

/// Empty: none is stored.
std::string_view UserCache::text_of_user(std::string_view name) const {
  const auto field = texts_->find(name, {});
  return field && name != kUsersVersionName ? field->value : std::string_view{};
}

std::shared_ptr<const User> UserCache::find(std::string_view name) {
  if (const auto found = parsed_.find(name); found != parsed_.end()) return found->second.user;
  const std::string_view text = text_of_user(name);
  if (text.empty() && name != kDefaultUser) return nullptr;
  auto user = std::make_shared<const User>(text.empty() ? User::unchanged_default()
                                                        : User::from_stored(text));
  parsed_.emplace(name, Parsed{.text = std::string{text}, .user = user});
  return user;
}

std::vector<std::string> UserCache::names() const {
  std::vector<std::string> all{std::string{kDefaultUser}};
  texts_->for_each({}, [&](const Hash::Field& one) {
    if (one.name != kDefaultUser && one.name != kUsersVersionName) all.emplace_back(one.name);
    return true;
  });
  std::ranges::sort(all);
  return all;
}

}  // namespace proa::kv
