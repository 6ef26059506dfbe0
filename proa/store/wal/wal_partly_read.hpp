#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "proa/store/wal/wal_segment.hpp"

namespace proa::store {

/// The batches within which reads ended. The next read of the same reader goes on there, so a large
/// batch that is read in parts is read from disk once. Joined batches count as one. Threads: one at
/// a time.
class PartlyReadBatches {
 public:
  static constexpr std::size_t kBatchesMax = 4;  ///< one for each follower of five servers

  /// Removes the batch with this sequence and those joined to it, and returns them.
  std::optional<StoredEntries> take(std::uint64_t sequence) {
    const auto found = std::ranges::find_if(
        batches_, [&](const StoredEntries& kept) { return kept.has_batch(sequence); });
    if (found == batches_.end()) return std::nullopt;
    StoredEntries batch = std::move(*found);
    batches_.erase(found);
    return batch;
  }

  /// If there are too many, the batch that was kept first leaves.
  void keep(StoredEntries batch) {
    take(batch.first_batch());
    if (batches_.size() == kBatchesMax) batches_.erase(batches_.begin());
    batches_.push_back(std::move(batch));
  }

  void drop_up_to(LogIndex last_removed) {
    std::erase_if(batches_,
                  [&](const StoredEntries& batch) { return batch.range().last <= last_removed; });
  }

 private:
  std::vector<StoredEntries> batches_ = {};
};

}  // namespace proa::store
