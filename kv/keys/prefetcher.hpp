#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "kv/keys/table.hpp"

namespace proa::kv {

/// Brings keys into the processor's cache before they are looked up. In a large table a lookup
/// waits for memory at each of its steps. Here all keys take one step before any takes the next, so
/// their waits overlap. It changes nothing.
class Prefetcher {
 public:
  /// A run ignores further keys. They would displace the first ones from the cache.
  static constexpr std::size_t kKeysMax = 256;
  /// A smaller table is in the cache already.
  static constexpr std::uint64_t kTableKeysMin = 1024;

  bool takes_keys_of(const Table& table) const {
    return table.size() >= kTableKeysMin && lookups_.size() < kKeysMax;
  }
  /// The key must stay valid, and the table must not change, until run().
  void add(const Table& table, std::string_view key);
  /// Prefetches the keys that were added since the last run.
  void run();

 private:
  struct Lookup {
    KeyView key;
    const Shard* shard = nullptr;
    const Bucket* bucket = nullptr;
    const Record* record = nullptr;  ///< probably that of the key
  };

  std::vector<Lookup> lookups_ = {};
};

}  // namespace proa::kv
