#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "proa/model/entry.hpp"

namespace proa::store {

/// The decoded batches within which reads ended. The next read of the same reader goes on there, so
/// a large batch that is read in parts is read from disk once. Threads: one at a time.
class PartlyReadBatches {
 public:
  static constexpr std::size_t kBatchesMax = 4;  ///< one for each follower of five servers

  /// Removes the batch with this sequence and returns its entries. Empty: it is not here.
  EntryView take(std::uint64_t sequence) {
    const auto found = std::ranges::find(batches_, sequence, &Batch::sequence);
    if (found == batches_.end()) return {};
    EntryView entries = std::move(found->entries);
    batches_.erase(found);
    return entries;
  }

  /// If there are too many, the batch that was kept first leaves.
  void keep(std::uint64_t sequence, EntryView entries) {
    take(sequence);
    if (batches_.size() == kBatchesMax) batches_.erase(batches_.begin());
    batches_.push_back({.sequence = sequence, .entries = std::move(entries)});
  }

  void drop_up_to(LogIndex last_removed) {
    std::erase_if(batches_,
                  [&](const Batch& batch) { return batch.entries.last_index() <= last_removed; });
  }

 private:
  struct Batch {
    std::uint64_t sequence = 0;
    EntryView entries = {};
  };

  std::vector<Batch> batches_ = {};
};

}  // namespace proa::store
