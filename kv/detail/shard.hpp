#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/unix_time.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"

namespace proa::kv {

struct Item {
  SharedBytes value = {};
  LogIndex modified = {};  ///< index of the entry that last changed the value or its deadline
};

/// A key with its hash. The hash decides the shard and the order inside it, so a position in the
/// table is a number that stays valid while keys change.
struct KeyView {
  std::string_view text = {};
  std::uint32_t hash = 0;

  explicit KeyView(ByteView key);
  KeyView(std::string_view key, std::uint32_t key_hash) : text(key), hash(key_hash) {}
  static KeyView before_all_with(std::uint32_t hash) { return {{}, hash}; }
};
struct StoredKey {
  std::string text = {};
  std::uint32_t hash = 0;
};
struct KeyOrder {
  using is_transparent = void;
  bool operator()(const auto& a, const auto& b) const {
    return a.hash != b.hash ? a.hash < b.hash : a.text < b.text;
  }
};

/// A few neighbouring keys. The table copies and frees whole buckets.
struct Bucket {
  static constexpr std::size_t kKeysMax = 32;  ///< more only if many keys have the same hash

  std::map<StoredKey, Item, KeyOrder> items = {};
  std::map<StoredKey, UnixTime, KeyOrder> deadlines = {};  ///< of the keys that have one
  std::uint64_t copied_at = 0;                             ///< see Table::writable

  /// UnixTime{}: none.
  UnixTime deadline_of(const auto& key) const {
    if (deadlines.empty()) return {};
    const auto found = deadlines.find(key);
    return found == deadlines.end() ? UnixTime{} : found->second;
  }
};

/// The buckets of a part of the table, in the order of their keys. No bucket is empty. Where one
/// ends depends on the history of the table, so no reply may depend on it.
struct Shard {
  struct Slot {
    std::uint32_t first_hash = 0;  ///< the first slot also has all smaller ones
    std::shared_ptr<Bucket> bucket = {};
  };

  std::vector<Slot> slots = {};
  std::uint64_t keys = 0;
  std::uint64_t copied_at = 0;  ///< see Table::writable

  /// The slot for keys with this hash; 0 without slots.
  std::size_t slot_of(std::uint32_t hash) const;
  /// That slot and all after it.
  std::span<const Slot> slots_from(std::uint32_t hash) const {
    return std::span{slots}.subspan(slot_of(hash));
  }
  const Bucket* bucket_of(std::uint32_t hash) const;  ///< nullptr without slots
  /// Moves the first keys of this slot to a new bucket before it. Items keep their addresses.
  void split(std::size_t slot);
};

}  // namespace proa::kv
