#include <algorithm>
#include <utility>

#include "proa/driver/apply/fsm_restore.hpp"
#include "proa/driver/log/hard_state.hpp"
#include "proa/model/damage_advice.hpp"
#include "proa/model/replaced_log.hpp"
#include "proa/node/detail/create.hpp"
#include "proa/node/detail/find_cluster.hpp"
#include "proa/node/detail/forwarded_calls.hpp"
#include "proa/node/detail/fsm_guard.hpp"
#include "proa/node/detail/inner.hpp"
#include "proa/node/detail/restore_newest.hpp"
#include "proa/node/detail/stored_level.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

Result<void> check_parts(const RaftParts& parts) {
  const auto missing = [](const char* what) {
    return fail(Errc::invalid_config, std::string{what} + " must not be null");
  };
  if (parts.fsm == nullptr) return missing("fsm");
  if (parts.logs == nullptr) return missing("logs");
  if (parts.stable == nullptr) return missing("stable");
  if (parts.snapshots == nullptr) return missing("snapshots");
  if (parts.transport == nullptr) return missing("transport");
  return {};
}

/// A server may stop after it has stored a leader's snapshot and before it has restored it. 0 may
/// mean that the state machine has no durable_index. Then the log shows whether the install ended.
/// A server without a term had no leader: an operator has copied its snapshot.
bool may_lack(const Fsm& fsm, LogPosition snapshot, const core::StoredState& stored) {
  const LogIndex durable = fsm.durable_index();
  if (durable != LogIndex{}) return durable < snapshot.index;
  return stored.hard_state.term != Term{} && is_unfinished(snapshot, stored.log.log);
}

/// A newer snapshot that cannot be read may be from a user's restore that no majority has. A state
/// machine that has restored it would keep that state, and skip the entries of the cluster.
Result<void> check_newer_snapshots(const RaftParts& parts, LogIndex used,
                                   const EntriesSummary& log) {
  PROA_TRY(const std::vector<SnapshotMeta> stored, parts.snapshots->list());
  for (const SnapshotMeta& meta : stored) {
    if (meta.last.index <= used || meta.last.index != parts.fsm->durable_index()) continue;
    if (!is_unfinished(meta.last, log)) continue;
    return fail(Errc::corrupt, "the state machine has restored snapshot " + meta.id +
                                   ", which cannot be read, and the log lacks its last entry" +
                                   kDamageAdvice);
  }
  return {};
}

/// The snapshot that the state machine starts from.
Result<std::optional<SnapshotMeta>> snapshot_of(const RaftParts& parts,
                                                const core::StoredState& restored) {
  if (parts.config.no_snapshot_restore_on_start) {
    PROA_TRY(std::vector<SnapshotMeta> stored, parts.snapshots->list());
    if (stored.empty()) return std::optional<SnapshotMeta>{};
    if (!may_lack(*parts.fsm, stored.front().last, restored))
      return std::optional{std::move(stored.front())};
  }
  const Runtime& runtime = *parts.transport->runtime();
  const Instant begun = runtime.now();
  PROA_TRY(std::optional<SnapshotMeta> newest,
           restore_newest(*parts.fsm, *parts.snapshots, *parts.config.logger, restored.log.log));
  if (!newest) return newest;
  PROA_TRY(check_newer_snapshots(parts, newest->last.index, restored.log.log));
  driver::report_restore(*parts.config.metrics, runtime.now() - begun);
  return newest;
}

Result<void> check_log_end(const StableStore& stable, const core::StoredState& stored) {
  PROA_TRY(const std::optional<std::string> loss,
           driver::loss_since_stop(stable, stored.log, stored.snapshot));
  if (!loss) return {};
  return fail(Errc::corrupt,
              *loss + kDamageAdvice +
                  ". If no better data is left, a recovery from this server accepts the loss");
}

/// Reads the state from disk and restores the newest snapshot into the state machine.
Result<core::StoredState> recover(const RaftParts& parts) {
  PROA_TRY(parts.stable->open());
  PROA_TRY(driver::check_server_id(*parts.stable, parts.config.local_id));
  PROA_TRY(driver::check_no_recovery(*parts.stable));
  core::StoredState restored;
  PROA_TRY(restored.hard_state, driver::load_hard_state(*parts.stable));
  PROA_TRY(restored.log, parts.logs->open());
  PROA_TRY(driver::check_log(*parts.stable, restored.log));
  PROA_TRY(parts.snapshots->open());
  PROA_TRY(checked_stored_level(parts.config, *parts.snapshots, restored.log.log,
                                restored.log.commit_hint));
  PROA_TRY(warn_of_unlisted(*parts.snapshots, *parts.config.logger));
  PROA_TRY(remove_abandoned(*parts.fsm, *parts.snapshots, *parts.config.logger, restored.log));
  PROA_TRY(restored.snapshot, snapshot_of(parts, restored));
  if (restored.snapshot) {
    parts.config.metrics->set_gauge(metric::kSnapshotBytes, metric_value(restored.snapshot->size));
  }
  PROA_TRY(core::check(restored));
  PROA_TRY(check_log_end(*parts.stable, restored));
  const bool has_data = !driver::is_untouched(restored.log) || restored.snapshot;
  PROA_TRY(driver::settle_cluster(*parts.stable, restored.hard_state, has_data));
  if (has_data && restored.hard_state.cluster == ClusterId{}) {
    PROA_TRY(restored.log.log.cluster, find_cluster(*parts.logs, restored.log.log.entries));
  }
  PROA_TRY(driver::save_server_id(*parts.stable, parts.config.local_id));
  if (!driver::is_untouched(restored.log)) PROA_TRY(driver::note_log(*parts.stable));
  return restored;
}

/// With restore_committed_logs, all entries known to be committed are applied before create
/// returns.
Result<LogIndex> replay(const RaftParts& parts, const core::StoredState& restored,
                        driver::Probe* probe) {
  const LogIndex applied = restored.snapshot ? restored.snapshot->last.index : LogIndex{};
  if (!parts.config.restore_committed_logs) return applied;
  const LogIndex until = std::min(restored.log.commit_hint, restored.log.log.entries.last);
  PROA_TRY(replay(*parts.fsm, *parts.logs, {.first = next(applied), .last = until}, parts.config,
                  probe));
  return std::max(applied, until);
}

driver::InboxLimits limits_of(const Config& config) {
  return {.proposals = config.inbox_requests_max,
          .proposal_bytes = config.inbox_bytes_max,
          .waiting_calls = config.inbox_requests_max};
}

/// A larger command could never be appended or never reach another server.
std::size_t command_bytes_max(const RaftParts& parts) {
  return std::min({parts.config.command_bytes_max, parts.config.inbox_bytes_max,
                   parts.transport->command_bytes_max()});
}

/// For requests to the leader beside Raft's messages. nullptr: not needed.
Result<std::shared_ptr<CallPort>> calls_of(const RaftParts& parts) {
  std::shared_ptr<CallPort> calls;
  if (!parts.config.forward_to_leader && parts.config.published.empty()) return calls;
  Fn<void()> task = [&] { calls = parts.transport->calls(); };
  parts.transport->runtime()->run_on_loop(task);
  if (calls != nullptr) return calls;
  return refused(Errc::invalid_config,
                 "forward_to_leader and published need a transport that carries calls beside "
                 "Raft's messages (Transport::calls): use tcp_transport or a NetTransport");
}

}  // namespace

void Raft::Inner::serve(const std::shared_ptr<CallPort>& calls) {
  calls->belong_to([weak = std::weak_ptr{driver}] {
    const auto running = weak.lock();
    return running != nullptr ? running->cluster() : ClusterId{};
  });
  if (config.forward_to_leader) serve_followers(runtime, *calls, driver, config.responses);
  if (config.published.empty()) return;
  serve_published(*calls, config.published);
  leader_text = std::make_shared<LeaderText>(LeaderText::Parts{.runtime = runtime,
                                                               .port = calls,
                                                               .self = config.local_id,
                                                               .own = config.published,
                                                               .publisher = publisher,
                                                               .driver = driver});
  leader_text->start();
}

Result<std::unique_ptr<Raft>> create_raft(RaftParts parts, std::shared_ptr<driver::Probe> probe) {
  PROA_TRY(validate(parts.config));
  PROA_TRY(check_parts(parts));
  // The simulator compares snapshots itself, and a seed must run alike in every build.
  const bool checks_snapshots = parts.config.check_snapshots && probe == nullptr;
  parts.fsm =
      std::make_shared<FsmGuard>(std::move(parts.fsm), parts.config.logger, checks_snapshots);
  PROA_TRY(const std::shared_ptr<CallPort> calls, calls_of(parts));
  PROA_TRY(core::StoredState restored, recover(parts));
  PROA_TRY(const LogIndex applied, replay(parts, restored, probe.get()));
  PROA_TRY(driver::forget_log_end(*parts.stable));

  auto inner = std::make_unique<Raft::Inner>();
  inner->transport = parts.transport;
  inner->stores = {parts.logs, parts.stable, parts.snapshots};
  inner->runtime = parts.transport->runtime();
  inner->inbox = std::make_shared<driver::Inbox>(limits_of(parts.config));
  inner->publisher = std::make_shared<Publisher>(inner->runtime, parts.config.logger);
  inner->config = parts.config;
  inner->reloadable.with([&](ReloadableConfig& config) {
    config = static_cast<const ReloadableConfig&>(parts.config);
  });
  inner->config.command_bytes_max = parts.config.command_bytes_max = command_bytes_max(parts);
  parts.config.append_bytes_max =
      std::min(parts.config.append_bytes_max, parts.transport->command_bytes_max());
  Result<void> started;
  Fn<void()> start = [&] {
    std::shared_ptr<LeaderCalls> leader;
    if (parts.config.forward_to_leader) {
      leader = std::make_shared<LeaderCalls>(inner->runtime, calls, parts.config.local_id,
                                             parts.config.responses);
    }
    const driver::RoundSizes sizes = probe ? probe->round_sizes() : driver::RoundSizes{};
    inner->driver = std::make_shared<driver::Driver>(
        driver::DriverParts{.config = std::move(parts.config),
                            .runtime = inner->runtime,
                            .fsm = std::move(parts.fsm),
                            .logs = std::move(parts.logs),
                            .stable = std::move(parts.stable),
                            .snapshots = std::move(parts.snapshots),
                            .transport = std::move(parts.transport),
                            .inbox = inner->inbox,
                            .probe = std::move(probe),
                            .restored = std::move(restored),
                            .applied = applied,
                            .leader_link = std::move(leader),
                            .round_sizes = sizes},
        inner->publisher);
    if (calls != nullptr) inner->serve(calls);
    started = inner->driver->start();
    if (!started) inner->close();  // ~Raft cannot run on the loop, where the caller may be
  };
  inner->runtime->run_on_loop(start);
  if (!started) return fail(std::move(started).error());
  return std::unique_ptr<Raft>{new Raft{std::move(inner)}};
}

}  // namespace proa
