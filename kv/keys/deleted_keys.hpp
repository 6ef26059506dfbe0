#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proa/base/ids.hpp"

namespace proa::kv {

/// Tells WATCH whether a key that does not exist was set and deleted again: remembers when deleted
/// keys had been changed last. If it has no room, it forgets the key with the oldest change; then
/// all unknown keys count as changed at that time. The result depends only on the calls, so all
/// servers agree. Threads: one at a time.
class DeletedKeys {
  static constexpr std::size_t kSets = 1024;
  static constexpr std::size_t kKeysPerSet = 16;

 public:
  struct Key {
    std::uint32_t hash = 0;
    LogIndex modified = {};  ///< index of the last entry that changed it; 0: no key
  };

  /// Begins to remember, or forgets all keys. None may have been changed after `index`.
  void forget(LogIndex index);
  bool is_on() const { return is_on_; }

  /// Does nothing before the first forget().
  void add(Key key);
  /// When the key was last changed, if it is deleted now. Never too early, and too late only if
  /// later changes of other keys are forgotten.
  LogIndex modified(std::uint32_t hash) const;

  LogIndex forgotten() const { return forgotten_; }  ///< the latest change of a forgotten key
  const std::vector<Key>& keys() const { return keys_; }

  /// What `restore` needs to take back all changes since begin_saving.
  struct Saved {
    bool is_on = false;
    LogIndex forgotten = {};
    std::map<std::size_t, std::array<Key, kKeysPerSet>> sets = {};  ///< older than `all`
    std::optional<std::vector<Key>> all = {};
  };
  Saved begin_saving() const;
  void save_set(std::uint32_t hash, Saved& saved) const;  ///< before each `add`
  void save_all(Saved& saved);                            ///< before each `forget`
  void restore(Saved saved);

 private:
  static std::size_t set_of(std::uint32_t hash) { return hash % kSets * kKeysPerSet; }

  /// The hash decides the set, which is filled from its first place. Empty until a key is added.
  std::vector<Key> keys_ = {};
  bool is_on_ = false;
  LogIndex forgotten_ = {};
};

}  // namespace proa::kv
