#include "kv/keys/deleted_keys.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace proa::kv {

void DeletedKeys::forget(LogIndex index) {
  is_on_ = true;
  keys_.clear();
  forgotten_ = std::max(forgotten_, index);
}

void DeletedKeys::add(Key key) {
  if (!is_on() || key.modified == LogIndex{}) return;
  if (keys_.empty()) keys_.resize(kSets * kKeysPerSet);
  const std::span<Key> set{&keys_[set_of(key.hash)], kKeysPerSet};
  Key* oldest = set.data();
  for (Key& one : set) {
    if (one.modified == LogIndex{} || one.hash == key.hash) {
      one = {.hash = key.hash, .modified = std::max(one.modified, key.modified)};
      return;
    }
    if (one.modified < oldest->modified) oldest = &one;
  }
  forgotten_ = std::max(forgotten_, std::min(oldest->modified, key.modified));
  if (oldest->modified < key.modified) *oldest = key;
}

LogIndex DeletedKeys::modified(std::uint32_t hash) const {
  if (keys_.empty()) return forgotten_;
  const std::span<const Key> set{&keys_[set_of(hash)], kKeysPerSet};
  const auto found = std::ranges::find_if(
      set, [&](const Key& one) { return one.modified > LogIndex{} && one.hash == hash; });
  return found == set.end() ? forgotten_ : std::max(found->modified, forgotten_);
}

DeletedKeys::Saved DeletedKeys::begin_saving() const {
  Saved saved{.is_on = is_on_, .forgotten = forgotten_};
  if (keys_.empty()) saved.all.emplace();
  return saved;
}

void DeletedKeys::save_set(std::uint32_t hash, Saved& saved) const {
  if (saved.all) return;
  const auto [set, is_new] = saved.sets.try_emplace(set_of(hash));
  if (is_new) std::copy_n(&keys_[set_of(hash)], kKeysPerSet, set->second.begin());
}

void DeletedKeys::save_all(Saved& saved) {
  if (!saved.all) saved.all = std::exchange(keys_, {});
}

void DeletedKeys::restore(Saved saved) {
  is_on_ = saved.is_on;
  forgotten_ = saved.forgotten;
  if (saved.all) keys_ = *std::move(saved.all);
  for (const auto& [first, set] : saved.sets)
    std::ranges::copy(set, &keys_[first]);
}

}  // namespace proa::kv
