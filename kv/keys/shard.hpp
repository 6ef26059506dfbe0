#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "kv/keys/bucket.hpp"

namespace proa::kv {

/// The buckets of a part of the table, in the order of their keys. No bucket is empty. Where one
/// ends depends on the history of the table, so no reply may depend on it.
struct Shard {
  struct Slot {
    /// No earlier bucket has a larger hash. This one has no smaller one, unless it is the first.
    std::uint32_t first_hash = 0;
    std::shared_ptr<Bucket> bucket = {};
  };

  std::vector<Slot> slots = {};
  std::uint64_t keys = 0;
  std::uint64_t copied_at = 0;  ///< see Table::writable

  std::size_t slot_of(KeyView key) const;  ///< 0 without slots
  /// The few slots that slot_of looks at first. Hashes are usually spread evenly.
  std::span<const Slot> likely_slots(std::uint32_t hash) const;
  const Record* find(KeyView key) const;  ///< nullptr: there is no such key
  /// The first record with this hash or a larger one that `is_wanted`, or nullptr.
  const Record* find_from(std::uint32_t hash, const auto& is_wanted) const {
    for (const Slot& slot : std::span{slots}.subspan(slot_of(KeyView::before_all_with(hash)))) {
      const auto records = slot.bucket->records().subspan(slot.bucket->rank_of(hash));
      for (const Record::Owner& record : records) {
        if (is_wanted(std::as_const(*record))) return record.get();
        if (&record != records.data()) continue;
        // Only now, since a search for one key usually ends with the first record.
        for (const Record::Owner& later : records)
          later->prefetch();
      }
    }
    return nullptr;
  }
  /// Moves half of the keys of this slot to a new bucket after it.
  void split(std::size_t slot);
};

}  // namespace proa::kv
