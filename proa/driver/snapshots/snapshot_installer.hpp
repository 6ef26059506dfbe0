#pragma once

#include <memory>
#include <optional>
#include <string>

#include "proa/core/consensus.hpp"
#include "proa/driver/apply/applier.hpp"
#include "proa/driver/snapshots/snapshot_pause.hpp"
#include "proa/driver/snapshots/snapshot_receiver.hpp"

namespace proa::driver {

/// Replaces the state of this server by a leader's snapshot: stores the snapshot, restores the
/// state machine from it, tells the core, and removes the old snapshots. If the state machine
/// refuses the snapshot, the server goes on with the state that it had, and the leader sends a
/// snapshot again after a pause. One at a time. Threads: the loop.
class SnapshotInstaller {
 public:
  /// All of these must outlive the installer.
  struct Surroundings {
    Applier& applier;
    PendingCallers& callers;
    LaneExecutor& snapshot_lane;
    SnapshotPause& pause;
    Turn& turn;
  };
  /// `has_snapshot`: see SnapshotTaker::has_snapshot.
  SnapshotInstaller(SnapshotReceiverParts parts, Surroundings around, Fn<bool()> has_snapshot)
      : parts_(std::move(parts)), around_(around), has_snapshot_(std::move(has_snapshot)) {}

  /// With `distrusts_own` it then removes all other snapshots: their state has diverged.
  void start(core::RequestId id, const IncomingSnapshot& incoming, bool distrusts_own = false);
  bool busy() const { return install_.has_value(); }
  std::optional<WorkProgress> long_work() const {
    if (!install_ || install_->receiver == nullptr) return std::nullopt;
    return install_->receiver->progress();
  }
  /// Another InstallSnapshot came. A leader sends one at a time, so if it comes from the same
  /// leader, that leader has given up the first one: cancels it. The core has refused the new one,
  /// and the leader sends it again.
  void on_next_request(const InstallSnapshotRequest& request, const core::View& now);
  /// Cancels the transfer if its leader has been replaced.
  void on_term(Term term);
  /// Cancels the transfer and tells the core nothing any more.
  void stop();

 private:
  struct Install {
    core::RequestId id = {};
    InstallSnapshotRequest request = {};
    std::unique_ptr<SnapshotReceiver> receiver = {};  ///< nullptr once the snapshot is stored
    bool had_snapshot = false;                        ///< at that moment
    std::shared_ptr<SnapshotSink> sink = {};          ///< see SnapshotReceiver::take_sink
    bool distrusts_own = false;
  };
  void cancel(const std::string& why);
  void on_stored(Result<std::string> id);
  void restore(const std::string& id);
  void on_restored(const std::string& id, Result<void> result);
  void discard(const std::string& id, Error why);
  void on_discarded(Error why, const Result<bool>& removed);
  void stop_beside_snapshot(Error why);
  void warn_if_kept(const Result<bool>& removed) const;

  SnapshotReceiverParts parts_;
  Surroundings around_;
  Fn<bool()> has_snapshot_;
  std::optional<Install> install_;
  bool was_refused_ = false;  ///< the last snapshot that the state machine got
  bool has_stopped_ = false;
  Lifetime lifetime_;
};

}  // namespace proa::driver
