#include "proa/driver/snapshots/snapshot_installer.hpp"

#include <utility>

#include "proa/base/assert.hpp"
#include "proa/driver/apply/fsm_restore.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa::driver {
namespace {

/// The leader of a restore commits an entry after its snapshot only when a majority has that
/// snapshot. hashicorp/raft sends no commit index.
bool is_in_doubt(const InstallSnapshotRequest& request) {
  return request.leader_commit <= request.snapshot.last.index;
}

Result<void> remove_all_before(SnapshotStore& snapshots, LogIndex kept) {
  PROA_TRY(const std::vector<SnapshotMeta> stored, snapshots.list());
  for (const SnapshotMeta& meta : stored) {
    if (meta.last.index < kept) PROA_TRY(snapshots.remove(meta.id));
  }
  return {};
}

}  // namespace

void SnapshotInstaller::start(core::RequestId id, const IncomingSnapshot& incoming,
                              bool distrusts_own) {
  PROA_ASSERT(!install_);
  const SnapshotMeta& snapshot = incoming.request.snapshot;
  log(*parts_.logger, LogLevel::info,
      "receives a snapshot of " + incoming.request.leader.id.value + " up to " +
          to_string(snapshot.last) + ", " + std::to_string(snapshot.size) + " bytes");
  SnapshotReceiverParts parts = parts_;
  if (was_refused_)
    parts.logs = nullptr;  // that restore may have lacked the space of old snapshots
  install_.emplace(Install{.id = id,
                           .request = incoming.request,
                           .receiver = std::make_unique<SnapshotReceiver>(
                               std::move(parts), around_.snapshot_lane, incoming),
                           .distrusts_own = distrusts_own});
  install_->receiver->start([this](Result<std::string> stored) { on_stored(std::move(stored)); });
}

void SnapshotInstaller::on_next_request(const InstallSnapshotRequest& request,
                                        const core::View& now) {
  const bool is_from_our_leader =
      now.term == request.term && now.leader && now.leader->id == request.leader.id;
  if (is_from_our_leader) cancel("its leader sends another one");
}

void SnapshotInstaller::on_term(Term term) {
  if (install_ && install_->request.term < term) cancel("its leader leads no more");
}

/// A stored snapshot is still installed.
void SnapshotInstaller::cancel(const std::string& why) {
  if (install_->receiver == nullptr) return;
  install_->receiver->stop({.code = Errc::protocol_error, .detail = "cancelled: " + why});
}

void SnapshotInstaller::on_stored(Result<std::string> id) {
  if (id) install_->sink = install_->receiver->take_sink();
  const bool may_be_stored = !id && install_->receiver->may_have_stored(id.error());
  install_->receiver.reset();
  if (id) return restore(*id);
  if (may_be_stored && is_in_doubt(install_->request)) return stop_beside_snapshot(id.error());
  log(*parts_.logger, LogLevel::warn, "a snapshot was not received: " + to_string(id.error()));
  if (id.error().code == Errc::io_error) around_.pause.refuse_next(id.error());  // a full disk
  const core::SnapshotInstalled failed{.id = install_->id, .error = std::move(id).error()};
  install_.reset();
  around_.turn.step(failed);
}

/// A refusal counts also after stop(): the next start should not find that snapshot.
void SnapshotInstaller::restore(const std::string& id) {
  install_->had_snapshot = has_snapshot_();
  const LogIndex last = install_->request.snapshot.last.index;
  around_.applier.restore(
      parts_.snapshots, {.id = id, .last = last, .is_in_doubt = is_in_doubt(install_->request)},
      [this, id](Result<void> result) {
        if (!has_stopped_) return on_restored(id, std::move(result));
        if (result || result.error().outcome != Outcome::not_executed) return;
        warn_if_kept(remove_refused(*parts_.snapshots, id, install_->had_snapshot));
      });
}

/// The server stops if the state machine may hold half a state. Callers whose entries the snapshot
/// covers get no response, because the state machine never ran those entries.
void SnapshotInstaller::on_restored(const std::string& id, Result<void> result) {
  was_refused_ = !result;
  if (!result) {
    Error& error = result.error();
    error.detail = "the state machine cannot restore the snapshot of " +
                   install_->request.leader.id.value + " up to " +
                   to_string(install_->request.snapshot.last) + ": " + error.detail;
    if (error.outcome != Outcome::not_executed) return around_.turn.stop_after(std::move(error));
    return discard(id, std::move(error));
  }
  Install done = *std::exchange(install_, std::nullopt);
  if (done.sink != nullptr) {
    // Removes the old snapshots. A second close does not fail.
    around_.snapshot_lane.post([sink = std::move(done.sink)] { (void)sink->close(); });
  }
  const LogPosition last = done.request.snapshot.last;
  if (done.distrusts_own) {
    around_.snapshot_lane.post([snapshots = parts_.snapshots, logger = parts_.logger, last] {
      if (const Result<void> removed = remove_all_before(*snapshots, last.index); !removed)
        log(*logger, LogLevel::warn,
            "a snapshot of the diverged state stays: " + removed.error().detail);
    });
  }
  log(*parts_.logger, LogLevel::info, "restored a snapshot up to " + to_string(last));
  parts_.metrics->set_gauge(metric::kSnapshotBytes, metric_value(done.request.snapshot.size));
  around_.callers.fail_entries_up_to(
      last.index,
      {.code = Errc::aborted_by_restore,
       .outcome = Outcome::unknown,
       .detail = "a snapshot of the leader replaced the log up to " + to_string(last.index) +
                 "; if it holds this command, the command was executed"});
  around_.callers.applied_up_to(last.index);
  around_.turn.step(core::SnapshotInstalled{.id = done.id});
}

/// The log begins behind the newest snapshot of this server, so that one must be left. If it is
/// still being written, that ends first on the same lane.
void SnapshotInstaller::discard(const std::string& id, Error why) {
  around_.snapshot_lane.post(lane_task(
      parts_.runtime,
      [snapshots = parts_.snapshots, id, needs_snapshot = install_->had_snapshot] {
        return remove_refused(*snapshots, id, needs_snapshot);
      },
      lifetime_.guard([this, why = std::move(why)](const Result<bool>& removed) {
        on_discarded(why, removed);
      })));
}

void SnapshotInstaller::on_discarded(Error why, const Result<bool>& removed) {
  if (removed && !*removed) {
    why.detail += kOnlySnapshotAdvice;
    return around_.turn.stop_after(std::move(why));
  }
  if (!removed && is_in_doubt(install_->request)) {
    why.detail += "; it cannot be removed: " + removed.error().detail;
    return stop_beside_snapshot(std::move(why));
  }
  log(*parts_.logger, LogLevel::error,
      why.detail + ". This server keeps its state and asks for a snapshot again in " +
          to_string(SnapshotPause::kPause));
  warn_if_kept(removed);
  const Install done = *std::exchange(install_, std::nullopt);
  around_.pause.refuse_next(why);
  around_.turn.step(core::SnapshotInstalled{.id = done.id, .error = std::move(why)});
}

/// A later leader may lack the snapshot of a restore. The next start would use that snapshot and
/// drop the log, with the entries of that leader which this server had acknowledged.
void SnapshotInstaller::stop_beside_snapshot(Error why) {
  why.detail += ". The next start may find this snapshot of " + install_->request.leader.id.value +
                ", which a majority might lack, so this server must not go on without it";
  around_.turn.stop_after(std::move(why));
}

void SnapshotInstaller::warn_if_kept(const Result<bool>& removed) const {
  if (removed) return;
  log(*parts_.logger, LogLevel::warn,
      "the next start tries the refused snapshot first, because it cannot be removed: " +
          removed.error().detail);
}

void SnapshotInstaller::stop() {
  has_stopped_ = true;
  lifetime_.end();
  if (install_) install_->receiver.reset();
}

}  // namespace proa::driver
