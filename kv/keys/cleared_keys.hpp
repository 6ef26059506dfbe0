#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "kv/keys/shard.hpp"

namespace proa::kv {

/// Keeps the memory of a table that was cleared, and frees it in small steps. Threads: one at a
/// time; an image may still read the shards.
class ClearedKeys {
 public:
  void add(std::shared_ptr<const Shard> shard) { shards_.push_back(std::move(shard)); }
  void add(DueKeys due) {
    if (!due.empty()) due_.push_back(std::move(due));
  }
  bool empty() const { return shards_.empty() && buckets_.empty() && due_.empty(); }
  /// Frees about so many keys; one with a large value counts as several. What a bucket has beyond
  /// them counts for the next calls.
  void free(std::size_t keys);

 private:
  std::vector<std::shared_ptr<const Shard>> shards_ = {};
  std::vector<Shard::Slot> buckets_ = {};  ///< of the shard that is being freed
  std::vector<DueKeys> due_ = {};
  std::int64_t keys_to_free_ = 0;
};

}  // namespace proa::kv
