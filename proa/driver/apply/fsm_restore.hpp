#pragma once

#include "proa/base/fn.hpp"
#include "proa/base/metrics.hpp"
#include "proa/base/result.hpp"
#include "proa/model/work_progress.hpp"
#include "proa/port/fsm.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa::driver {

using OnProgress = Fn<void(const WorkProgress&)>;

/// Opens a snapshot for restore(), with a late check if the state machine allows that.
Result<OpenSnapshot> open_for(const Fsm& fsm, const SnapshotStore& snapshots,
                              const std::string& id);

/// Calls Fsm::restore, and `on_progress` before it and after each read. Returns the error of a
/// read, whatever the state machine makes of it: it may take that for the end of the state.
Result<void> restore(Fsm& fsm, const OpenSnapshot& snapshot, OnProgress on_progress);

/// Restores the state machine from the stored snapshot `id`. If that fails, the state machine gets
/// back the state that it had, and the error has
/// Outcome::not_executed. After any other error its state is undefined. Threads: the fsm lane.
/// `applied`: the last entry that this process has applied.
Result<void> restore_or_keep(Fsm& fsm, const SnapshotStore& snapshots, const std::string& id,
                             LogIndex applied, OnProgress on_progress = {});

/// Removes a stored snapshot that the state machine has refused. False: it stays, because the
/// server `needs_one` and has no other. Blocking.
Result<bool> remove_refused(SnapshotStore& snapshots, const std::string& id, bool needs_one);
inline constexpr const char* kOnlySnapshotAdvice =
    "; it has replaced this server's only snapshot. Keep two snapshots or more";

void report_restore(MetricsSink& metrics, Duration took);

}  // namespace proa::driver
