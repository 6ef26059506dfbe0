#pragma once

#include <cstdint>
#include <utility>

#include "proa/model/config.hpp"
#include "server/process/settings.hpp"

namespace proa::server {

struct AppliedCounts {
  std::uint64_t entries = 0;
  std::uint64_t commands = 0;  ///< at least one for each entry
  friend bool operator==(const AppliedCounts&, const AppliedCounts&) = default;
};

struct StoredSizes {
  std::uint64_t data = 0;      ///< memory of keys and values, see kv::Store::bytes
  std::uint64_t disk = 0;      ///< its capacity; 0: unknown
  AppliedCounts applied = {};  ///< since the last snapshot
};

/// Counts what the store has applied since a snapshot was stored; one that fails changes nothing.
/// Threads: the loop.
class AppliedSinceSnapshot {
 public:
  /// `snapshot`: the end of the newest one. The counts begin with the first call that names it.
  AppliedCounts count(LogIndex snapshot, AppliedCounts since_start) {
    if (std::exchange(snapshot_, snapshot) != snapshot) before_ = since_start;
    return {.entries = since_start.entries - before_.entries,
            .commands = since_start.commands - before_.commands};
  }

 private:
  LogIndex snapshot_ = {};
  AppliedCounts before_ = {};
};

/// Sets the two thresholds of `config`, and how often the number of entries is checked. Thresholds
/// that the settings leave open follow the size of the data: a few writes must not rewrite much
/// data, and little data must not keep a long log. `snapshot_entries` counts each command of an
/// entry.
void set_snapshot_thresholds(ReloadableConfig& config, const Settings& settings, StoredSizes sizes);

}  // namespace proa::server
