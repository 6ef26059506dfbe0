#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "kv/settings.hpp"
#include "kv/store.hpp"

namespace proa::kv {

// The uses of keys and their memory differ between the servers. So only the leader chooses keys,
// and the log gets a command for each, which deletes it unless it has changed meanwhile.

/// Its arguments: a key, and Record::modified.
inline constexpr std::string_view kEvictCommand = "proa.evict";

bool counts_reads(EvictionPolicy policy);  ///< LRU and LFU
std::uint64_t evictable_keys(const Store::Figures& figures, EvictionPolicy policy);

struct Eviction {
  SharedBytes batch = {};
  std::size_t keys = 0;
};
/// Chooses the best of some random keys by the policy of the store, to bring the data down to
/// `bytes_max`. It takes a few milliseconds at most, so it may choose too few. Waits for the store.
Eviction choose_eviction(const Store& store, std::uint64_t bytes_max, WallTime now);

}  // namespace proa::kv
