#include "server/redis/tracked_keys.hpp"

#include <algorithm>
#include <utility>

namespace proa::server {

void TrackedKeys::add(std::string_view key, std::uint64_t reader) {
  auto found = by_name_.find(key);
  if (found == by_name_.end()) {
    const auto added = by_age_.insert(by_age_.end(), Key{.name = std::string{key}});
    found = by_name_.emplace(added->name, added).first;
    bytes_ += key.size() + kBytesPerKey;
  }
  by_age_.splice(by_age_.end(), by_age_, found->second);
  std::vector<std::uint64_t>& of_key = found->second->readers;
  const auto place = std::ranges::lower_bound(of_key, reader);
  if (place != of_key.end() && *place == reader) return;
  of_key.insert(place, reader);
  ++readers_;
}

std::vector<std::uint64_t> TrackedKeys::take(std::string_view key) {
  const auto found = by_name_.extract(key);
  if (found.empty()) return {};
  std::vector<std::uint64_t> of_key = std::move(found.mapped()->readers);
  bytes_ -= key.size() + kBytesPerKey;
  readers_ -= of_key.size();
  by_age_.erase(found.mapped());
  return of_key;
}

}  // namespace proa::server
