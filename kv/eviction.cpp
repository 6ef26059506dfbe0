#include "kv/eviction.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kv/batch.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kSamplesPerVictim = 5;
/// Further samples, so that a single victim is chosen well too.
constexpr std::size_t kSamplesBeside = 27;
constexpr std::size_t kVictimsMax = 2048;
constexpr std::size_t kEvictionBytesMax = std::size_t{1} << 20;  ///< of the batch

bool takes_only_expiring(EvictionPolicy policy) { return policy >= EvictionPolicy::volatile_lru; }

/// The key with the smallest rank goes first.
std::array<std::int64_t, 3> eviction_rank(const Store::Sample& sample, EvictionPolicy policy) {
  const auto modified = static_cast<std::int64_t>(sample.modified.value);
  switch (policy) {
    case EvictionPolicy::allkeys_lru:
    case EvictionPolicy::volatile_lru:
      return {-sample.idle_seconds, modified, 0};
    case EvictionPolicy::allkeys_lfu:
    case EvictionPolicy::volatile_lfu:
      return {sample.frequency, -sample.idle_seconds, modified};
    case EvictionPolicy::allkeys_lrm:
    case EvictionPolicy::volatile_lrm:
      return {modified, 0, 0};
    case EvictionPolicy::volatile_ttl:
      return {sample.deadline.milliseconds, 0, 0};
    default:
      return {};
  }
}

/// Takes the first samples, each key once.
Eviction eviction_of(const std::vector<Store::Sample>& samples, std::uint64_t excess) {
  BatchWriter batch;
  std::set<std::pair<std::uint8_t, std::string_view>> taken;
  for (const Store::Sample& sample : samples) {
    const bool is_full = taken.size() * kSamplesPerVictim >= samples.size();
    if (excess == 0 || is_full || batch.bytes() >= kEvictionBytesMax) break;
    if (!taken.emplace(sample.database, sample.key).second) continue;
    const std::string modified = std::to_string(sample.modified.value);
    batch.add({.database = sample.database},
              std::array<std::string_view, 3>{kEvictCommand, sample.key, modified});
    excess -= std::min(excess, sample.bytes);
  }
  return {.batch = batch.take(), .keys = taken.size()};
}

}  // namespace

bool counts_reads(EvictionPolicy policy) {
  using enum EvictionPolicy;
  return std::ranges::contains(std::array{allkeys_lru, allkeys_lfu, volatile_lru, volatile_lfu},
                               policy);
}

std::uint64_t evictable_keys(const Store::Figures& figures, EvictionPolicy policy) {
  if (policy == EvictionPolicy::noeviction) return 0;
  return takes_only_expiring(policy) ? figures.all.expiring_keys : figures.all.keys;
}

Eviction choose_eviction(const Store& store, std::uint64_t bytes_max, WallTime now) {
  const EvictionPolicy policy = store.settings()->policy;
  const Store::Figures figures = store.figures();
  if (figures.bytes <= bytes_max || evictable_keys(figures, policy) == 0) return {};
  const std::uint64_t excess = figures.bytes - bytes_max;
  const std::uint64_t average = std::max<std::uint64_t>(figures.bytes / figures.all.keys, 1);
  const std::size_t victims = std::min<std::uint64_t>(excess / average + 1, kVictimsMax);
  std::vector<Store::Sample> samples;
  store.read([&](Store::Reader& reader) {
    samples = reader.sample(victims * kSamplesPerVictim + kSamplesBeside,
                            takes_only_expiring(policy), now);
  });
  std::ranges::stable_sort(
      samples, {}, [policy](const Store::Sample& sample) { return eviction_rank(sample, policy); });
  return eviction_of(samples, excess);
}

}  // namespace proa::kv
