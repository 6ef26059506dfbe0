#pragma once

#include <memory>
#include <optional>

#include "proa/base/logger.hpp"
#include "proa/base/metrics.hpp"
#include "proa/core/consensus.hpp"
#include "proa/driver/apply/applier.hpp"
#include "proa/driver/snapshots/state_copier.hpp"

namespace proa::driver {

struct UserRestoreParts {
  std::shared_ptr<Runtime> runtime = {};
  std::shared_ptr<SnapshotStore> snapshots = {};
  std::shared_ptr<Logger> logger = {};
  std::shared_ptr<MetricsSink> metrics = std::make_shared<NullMetricsSink>();
};

/// Makes a state from outside the state of the cluster (Raft::restore), on the leader: copies it
/// into a snapshot, makes that durable, and restores the state machine from it. Only then the log
/// is dropped, and followers get the state as a leader's snapshot. One at a time. Threads: the
/// loop.
class UserRestore {
 public:
  /// All of these must outlive this.
  struct Surroundings {
    const core::Consensus& core;
    Applier& applier;
    PendingCallers& callers;
    LaneExecutor& snapshot_lane;
    Turn& turn;
  };
  UserRestore(UserRestoreParts parts, Surroundings around)
      : parts_(std::move(parts)), around_(around) {}

  bool busy() const { return running_.has_value() || is_closing_; }
  void start(RestoreCall call);
  /// The core has chosen the end of the snapshot.
  void copy(const core::RestoreOrder& order);
  /// The core has appended the entry behind the snapshot, so the restore has ended.
  void on_appended(core::ProposalId id);
  /// The core has refused the restore, or leadership was lost.
  void on_failed(core::ProposalId id);
  void stop();

 private:
  struct Running {
    core::ProposalId id = {};
    std::shared_ptr<StateCopier> copier = {};
    Instant begun = {};
    std::uint64_t bytes = 0;
  };
  void on_copied(const core::RestoreOrder& order, const Result<void>& copied);
  void close(const core::RestoreOrder& order);
  void on_closed(const core::RestoreOrder& order, Result<std::string> stored);
  void abandon(const core::RestoreOrder& order, const std::string& id);
  void on_restored(const core::RestoreOrder& order, const std::string& id);
  void on_refused(const core::RestoreOrder& order, const std::string& id, Error why);
  bool still_leads(const core::RestoreOrder& order) const;

  UserRestoreParts parts_;
  Surroundings around_;
  std::optional<Running> running_;
  bool is_closing_ = false;  ///< or removing the snapshot again; also after on_failed()
  bool keeps_old_ = false;   ///< the last close has left the old snapshots
  Lifetime lifetime_;
};

}  // namespace proa::driver
