#pragma once

#include <cstdint>
#include <vector>

#include "kv/data/tree.hpp"
#include "kv/keys/shard.hpp"

namespace proa::kv {

/// Keeps the memory of deleted keys, and frees it in small steps. Threads: one at a time; an image
/// may still read the shards.
class ClearedKeys {
 public:
  void add(Shards shards);
  void add(Shared<Record> record);  ///< frees a small one at once
  Garbage& garbage() { return garbage_; }
  bool empty() const { return shards_.empty() && buckets_.empty() && garbage_.empty(); }
  /// Frees about so many keys, and as many nodes of collections. A key with a long string counts as
  /// several. What a bucket has beyond them counts for the next calls.
  void free(std::size_t keys);

 private:
  void free_last_bucket();

  std::vector<Shared<Shard>> shards_ = {};
  std::vector<Shared<Bucket>> buckets_ = {};  ///< of the shard that is being freed
  Garbage garbage_ = {};
  std::int64_t keys_to_free_ = 0;
};

}  // namespace proa::kv
