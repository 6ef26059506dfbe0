#pragma once

#include <optional>

#include "proa/base/result.hpp"
#include "proa/model/hard_state.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/model/messages.hpp"
#include "proa/model/snapshot_meta.hpp"

namespace proa::core {

/// The state on disk when the server starts. All of it is durable.
struct StoredState {
  HardState hard_state = {};
  LogSummary log = {};
  std::optional<SnapshotMeta> snapshot = {};  ///< the newest; already restored by the state machine
};
using Restored = StoredState;

/// Checks that the summary does not contradict itself: the log store may be the user's.
/// Errors: corrupt.
Result<void> check(const LogSummary& summary);

/// Checks the summary, and that term, log and snapshot belong together. Consensus asserts it.
/// Errors: corrupt.
Result<void> check(const StoredState& stored);

/// A leader's snapshot as this server stores it.
SnapshotMeta stored_snapshot(const InstallSnapshotRequest& request);

}  // namespace proa::core
