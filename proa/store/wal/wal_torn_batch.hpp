#pragma once

#include <optional>

#include "proa/store/wal/wal_recovery.hpp"

namespace proa::store {

/// LogSummary::torn_up_to, from the block after the last batch that continues the log.
Result<std::optional<LogIndex>> find_torn_batch(const Tail& tail);

/// Overwrites that block with zeros, without a sync.
Result<void> clear_next_block(const Tail& tail);

}  // namespace proa::store
