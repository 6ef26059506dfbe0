#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "proa/model/config.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa {

/// The level of the cluster by the snapshots and by the log up to `committed`. Call it before the
/// state machine gets any of these. Errors: those of check_level and of the store.
inline Result<std::uint64_t> checked_stored_level(const Config& config, SnapshotStore& snapshots,
                                                  const EntriesSummary& log, LogIndex committed) {
  std::uint64_t level = 1;
  PROA_TRY(const std::vector<SnapshotMeta> stored, snapshots.list());
  for (const SnapshotMeta& meta : stored)
    level = std::max(level, meta.configuration.configuration.level);
  for (const ConfigurationAt& at : log.configurations) {
    if (at.index <= committed) level = std::max(level, at.configuration.level);
  }
  PROA_TRY(check_level(config, level));
  return level;
}

}  // namespace proa
