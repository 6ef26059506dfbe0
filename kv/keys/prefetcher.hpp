#pragma once

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "kv/level1/command.hpp"
#include "kv/keys/table.hpp"

namespace proa::kv {

/// Brings keys into the processor's cache before they are looked up. In a large table a lookup
/// waits for memory at each of its steps. Here all keys take one step before any takes the next, so
/// their waits overlap. It changes nothing.
class Prefetcher {
 public:
  /// Callers add so many commands or queries for one run.
  static constexpr std::size_t kRequests = 32;
  /// add() ignores a request with more keys or steps. The loop over these calls before_part().
  static constexpr std::size_t kFewParts = 8;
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

  /// Call it before each `position` is executed. It prefetches a group at its first position.
  template <class Request, class Projection = std::identity>
  void before(const std::vector<Request>& all, std::size_t position, Projection projection = {}) {
    if (position % kRequests != 0) return;
    for (const std::size_t end = std::min(all.size(), position + kRequests); position < end;)
      add(std::invoke(projection, all[position++]));
    run();
  }
  /// The same for `part`, which is an element of the keys, pairs or steps of one request.
  template <class Part>
  void before_part(const std::vector<Part>& parts, const Part& part) {
    if (parts.size() > kFewParts) before(parts, static_cast<std::size_t>(&part - parts.data()));
  }

 private:
  struct Lookup {
    KeyView key;
    const Shard* shard = nullptr;
    const Bucket* bucket = nullptr;
    const Record* record = nullptr;
  };
  bool takes_keys() const { return table_.size() >= kTableKeysMin && lookups_.size() < kKeysMax; }
  void add(ByteView key);
  void add(const std::pair<ByteView, ByteView>& pair) { add(pair.first); }
  void add(const Step& step);
  void add_if_few(const auto& parts);
  void add_keys_of(const auto& request);

  const Table& table_;
  std::vector<Lookup> lookups_ = {};
};

}  // namespace proa::kv
