#pragma once

#include <bit>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "kv/keys/bucket.hpp"

namespace proa::kv {

/// The buckets of a part of the table, in the order of their keys. No bucket is empty. Where one
/// ends depends on the history of the table, so no reply may depend on it.
class Shard : public Owners<Shard> {
 public:
  struct Slot {
    /// No earlier bucket has a larger hash. This one has no smaller one, unless it is the first.
    std::uint32_t first_hash = 0;
    Shared<Bucket> bucket = {};
  };

  std::uint64_t size() const { return size_; }
  std::span<const Slot> slots() const { return slots_; }
  std::size_t slot_of(KeyView key) const;  ///< 0 without slots
  /// The few slots that slot_of looks at first. Hashes are usually spread evenly.
  std::span<const Slot> likely_slots(std::uint32_t hash) const;
  const Record* find(KeyView key) const;  ///< nullptr: there is no such key
  const Record& at(std::uint64_t rank) const;
  /// Calls `visit(hash, record)` for the keys with this hash or a larger one, until it returns
  /// false. Returns false then.
  bool visit_from(std::uint32_t hash, const auto& visit) const {
    for (const Slot& slot : slots().subspan(slot_of(KeyView::before_all_with(hash)))) {
      const Bucket& bucket = *slot.bucket;
      const std::size_t first = bucket.rank_of(hash);
      for (std::size_t rank = first; rank < bucket.size(); ++rank) {
        if (!visit(bucket.hash_at(rank), std::as_const(*bucket.records()[rank]))) return false;
        // Only now, since a search for one key usually ends with the first record.
        if (rank == first) bucket.prefetch_records(rank + 1);
      }
    }
    return true;
  }

  // These copy a bucket that has other owners.
  Shared<Record>* place_of(KeyView key);                   ///< nullptr: there is no such key
  void insert(std::uint32_t hash, Shared<Record> record);  ///< the key is new
  Shared<Record> remove(KeyView key);                      ///< the key exists

 private:
  void split(std::size_t slot);
  void merge_with_next(std::size_t slot);

  std::vector<Slot> slots_ = {};
  std::uint64_t size_ = 0;
};

inline constexpr std::size_t kShards = 1024;

/// All records of a table, in the order of their shard, hash and name. A copy takes one pointer for
/// each shard. After it, the first change to a shard copies one pointer for each of its buckets,
/// and the first change to a bucket one for each of its keys. Threads: as Shared.
class Shards {
 public:
  /// A position is a hash with its shard first, so positions have the order of the keys.
  static constexpr std::uint64_t kEnd = std::uint64_t{1} << 32;
  static std::uint64_t position_of(std::uint32_t hash) { return std::rotr(hash, kShardBits); }

  /// nullptr: no key was ever there.
  const Shard* shard_of(std::uint32_t hash) const {
    return all_.empty() ? nullptr : all_[hash % kShards].get();
  }
  const Record* find(KeyView key) const {
    const Shard* const shard = shard_of(key.hash);
    return shard == nullptr ? nullptr : shard->find(key);
  }
  /// The key that has `rank` keys before it. There are more keys than that.
  const Record& at(std::uint64_t rank) const;
  /// Calls `visit(hash, record)` for the keys from `position` on, until it returns false. Returns
  /// false then.
  bool visit_from(std::uint64_t position, const auto& visit) const {
    if (position >= kEnd) return true;
    std::uint32_t hash = std::rotl(static_cast<std::uint32_t>(position), kShardBits);
    for (std::size_t shard = hash % kShards; shard < all_.size(); ++shard, hash = 0) {
      if (all_[shard] && !all_[shard]->visit_from(hash, visit)) return false;
    }
    return true;
  }

  Shard& writable_shard_of(std::uint32_t hash);
  std::vector<Shared<Shard>> take() { return std::exchange(all_, {}); }

 private:
  static constexpr int kShardBits = 10;
  static_assert(std::size_t{1} << kShardBits == kShards);

  std::vector<Shared<Shard>> all_ = {};  ///< empty before the first key
};

}  // namespace proa::kv
