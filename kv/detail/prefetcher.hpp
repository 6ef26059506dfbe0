#pragma once

#include <vector>

#include "kv/command.hpp"
#include "kv/detail/table.hpp"

namespace proa::kv {

/// Brings keys into the processor's cache before they are looked up. In a large table a lookup
/// waits for memory at each of its steps. Here all keys take one step before any takes the next, so
/// their waits overlap. It changes nothing.
class Prefetcher {
 public:
  /// Callers add so many commands or queries for one run.
  static constexpr std::size_t kRequests = 32;
  /// A run ignores further keys. They would displace the first ones from the cache.
  static constexpr std::size_t kKeysMax = 256;
  /// A smaller table is in the cache already.
  static constexpr std::uint64_t kTableKeysMin = 1024;

  explicit Prefetcher(const Table& table) : table_(table) {}

  /// The bytes of the keys must stay valid until run().
  void add(const Command& command);
  void add(const Query& query);
  /// Prefetches the keys that were added since the last run.
  void run();

 private:
  struct Lookup {
    KeyView key;
    const Shard* shard = nullptr;
    const Bucket* bucket = nullptr;
    const Record* record = nullptr;
  };
  bool takes_keys() const { return table_.size() >= kTableKeysMin && lookups_.size() < kKeysMax; }
  void add_key(ByteView key);
  void add_keys_of(const auto& request);

  const Table& table_;
  std::vector<Lookup> lookups_ = {};
};

}  // namespace proa::kv
