#pragma once

#include "proa/base/metrics.hpp"
#include "proa/base/result.hpp"
#include "proa/port/fsm.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa::driver {

/// Restores the state machine from the stored snapshot `id`. If that fails, the state machine gets
/// back the state that it had, and the error has
/// Outcome::not_executed. After any other error its state is undefined. Threads: the fsm lane.
/// `applied`: the last entry that the state machine has.
Result<void> restore_or_keep(Fsm& fsm, const SnapshotStore& snapshots, const std::string& id,
                             LogIndex applied);

void report_restore(MetricsSink& metrics, Duration took);

}  // namespace proa::driver
