#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "proa/base/metrics_sink.hpp"

namespace proa {

enum class MetricKind : std::uint8_t {
  counter,  ///< MetricsSink::increment
  gauge,    ///< set_gauge
  sample,   ///< add_sample
  time,     ///< add_time
};

struct MetricInfo {
  std::string_view name = {};
  MetricKind kind = {};
  std::string_view help = {};
  std::string_view label = {};  ///< the name of its label; empty: it has none

  // NOLINTNEXTLINE(google-explicit-constructor): calls of MetricsSink take the name
  constexpr operator std::string_view() const { return name; }
};

/// The metrics of a node. Those that begin with `raft.` have the names and meanings of
/// hashicorp/raft. tools/reference_pages makes docs/reference/metrics.md from these rows.
namespace metric {

using enum MetricKind;

// Calls.
inline constexpr MetricInfo kApply{"raft.apply", counter,
                                   "Commands taken from the inbox; each is one entry of the log"};
inline constexpr MetricInfo kBarrier{"raft.barrier", counter, "Barriers taken from the inbox"};
inline constexpr MetricInfo kVerifyLeader{"raft.verify_leader", counter, "Calls of verify_leader"};
inline constexpr MetricInfo kRestore{"raft.restore", counter, "Calls of restore"};
inline constexpr MetricInfo kRestoreUserSnapshot{"raft.restoreUserSnapshot", time,
                                                 "Time until the leader has a restored state"};

// Elections and members.
inline constexpr MetricInfo kStateFollower{"raft.state.follower", counter,
                                           "Times that this server became a follower"};
inline constexpr MetricInfo kStateCandidate{"raft.state.candidate", counter,
                                            "Times that this server became a candidate"};
inline constexpr MetricInfo kStateLeader{"raft.state.leader", counter,
                                         "Times that this server became the leader"};
inline constexpr MetricInfo kHeartbeatTimeout{"raft.transition.heartbeat_timeout", counter,
                                              "Elections because no leader was heard"};
inline constexpr MetricInfo kLeaderLeaseTimeout{"raft.transition.leader_lease_timeout", counter,
                                                "Leaderships that ended without a majority"};
inline constexpr MetricInfo kPeers{"raft.peers", gauge, "Servers in the latest configuration"};

// The leader's log.
inline constexpr MetricInfo kCommitTime{"raft.commitTime", time,
                                        "Time until a round of commands is committed"};
inline constexpr MetricInfo kCommitNumLogs{"raft.commitNumLogs", gauge,
                                           "Entries that the leader committed at once"};
inline constexpr MetricInfo kDispatchLog{"raft.leader.dispatchLog", time,
                                         "Time of one write of entries to the leader's disk"};
inline constexpr MetricInfo kDispatchNumLogs{"raft.leader.dispatchNumLogs", gauge,
                                             "Entries in one write to the leader's disk"};
inline constexpr MetricInfo kLastContact{
    "raft.leader.lastContact", time,
    "Time since the leader heard from the slowest voter within its lease"};

// The state machine.
inline constexpr MetricInfo kFsmApplyBatch{"raft.fsm.applyBatch", time, "Time of one Fsm::apply"};
inline constexpr MetricInfo kFsmApplyBatchNum{"raft.fsm.applyBatchNum", sample,
                                              "Entries in one Fsm::apply"};
inline constexpr MetricInfo kFsmSnapshot{"raft.fsm.snapshot", time, "Time of Fsm::snapshot"};
inline constexpr MetricInfo kFsmRestore{"raft.fsm.restore", time, "Time of Fsm::restore"};
inline constexpr MetricInfo kFsmLastRestore{"raft.fsm.lastRestoreDuration", gauge,
                                            "Milliseconds of the last Fsm::restore"};

// Requests of other servers, until they are answered.
inline constexpr MetricInfo kRpcHeartbeat{"raft.rpc.processHeartbeat", time,
                                          "Time to answer a heartbeat"};
inline constexpr MetricInfo kRpcAppendEntries{"raft.rpc.appendEntries", time,
                                              "Time to answer AppendEntries, with the sync"};
inline constexpr MetricInfo kRpcStoreLogs{"raft.rpc.appendEntries.storeLogs", time,
                                          "Time of one write of entries to a follower's disk"};
inline constexpr MetricInfo kRpcRequestVote{"raft.rpc.requestVote", time,
                                            "Time to answer RequestVote"};
inline constexpr MetricInfo kRpcRequestPreVote{"raft.rpc.requestPreVote", time,
                                               "Time to answer RequestPreVote"};
inline constexpr MetricInfo kRpcInstallSnapshot{"raft.rpc.installSnapshot", time,
                                                "Time to answer InstallSnapshot"};

// Requests to other servers.
inline constexpr std::string_view kPeerId = "peer_id";
inline constexpr MetricInfo kReplicationRpc{"raft.replication.appendEntries.rpc", time,
                                            "Time until a peer answered AppendEntries", kPeerId};
inline constexpr MetricInfo kReplicationLogs{"raft.replication.appendEntries.logs", counter,
                                             "Entries sent to a peer and answered", kPeerId};
inline constexpr MetricInfo kReplicationHeartbeat{
    "raft.replication.heartbeat", time, "Time until a peer answered a heartbeat", kPeerId};
inline constexpr MetricInfo kReplicationInstallSnapshot{
    "raft.replication.installSnapshot", time, "Time until a peer had installed a snapshot",
    kPeerId};

// Snapshots and compaction.
inline constexpr MetricInfo kTakeSnapshot{"raft.snapshot.takeSnapshot", time,
                                          "Time of a snapshot, from its start until it is durable"};
inline constexpr MetricInfo kSnapshotCreate{"raft.snapshot.create", time,
                                            "Time to create the files of a snapshot"};
inline constexpr MetricInfo kSnapshotPersist{"raft.snapshot.persist", time,
                                             "Time to write and sync a snapshot"};
inline constexpr MetricInfo kCompactLogs{"raft.compactLogs", time,
                                         "Time to remove old entries from the log"};

// Load.
inline constexpr MetricInfo kMainSaturation{
    "raft.thread.main.saturation", sample,
    "Share of a second in which the loop was busy, also with Redis clients. On your own io_context "
    "only the work of Raft counts"};
inline constexpr MetricInfo kFsmSaturation{
    "raft.thread.fsm.saturation", sample,
    "Share of a second in which the state machine was busy with commands, snapshots and queries"};

// Proa's own.
inline constexpr MetricInfo kWriteStage{
    "proa.write.stage_seconds", time,
    "Time from leaving the inbox until a round of commands reached a stage: append, sync (here), "
    "commit, apply or answer. With a slow disk, later stages may come before sync",
    "stage"};
inline constexpr MetricInfo kRoundEntries{
    "proa.write.round_entries", sample,
    "Commands and barriers in one round: the leader takes them from the inbox at once and writes "
    "them with one sync"};
inline constexpr MetricInfo kDraftTime{"proa.draft.call_seconds", time,
                                       "Time of one Fsm::draft on the leader, as for scripts"};
inline constexpr MetricInfo kDraftsDiscarded{
    "proa.draft.discarded_total", counter,
    "Drafts that were not used, because another entry came first or a caller gave up"};
inline constexpr MetricInfo kInboxProposals{"proa.inbox.proposals", gauge,
                                            "Commands and barriers that wait for the next round"};
inline constexpr MetricInfo kSyncTime{"proa.log.sync_seconds", time,
                                      "Time of one write and sync of log, term and vote"};
inline constexpr MetricInfo kLogWritten{"proa.log.written_bytes_total", counter,
                                        "Bytes of entries, before the log shortens them"};
inline constexpr MetricInfo kLogBytes{"proa.log.bytes", gauge, "Size of the log on disk"};
inline constexpr MetricInfo kLogFull{"proa.log.full", gauge,
                                     "1: the disk is so full that a leader refuses commands"};
inline constexpr MetricInfo kRepairs{
    "proa.repairs_total", counter, "Repairs after damage or divergence that this server has begun"};
inline constexpr MetricInfo kRepairing{"proa.repairing", gauge, "1 during such a repair"};
inline constexpr MetricInfo kDiverged{
    "proa.diverged", gauge, "1 while the state of this server differs from that of the majority"};
inline constexpr MetricInfo kSnapshotBytes{"proa.snapshot.bytes", gauge,
                                           "Size of the state in the newest snapshot"};
inline constexpr MetricInfo kSnapshotFailures{"proa.snapshot.failures_total", counter,
                                              "Own snapshots that could not be stored"};
inline constexpr MetricInfo kLeads{"proa.leads", gauge, "1: this server is the leader"};
inline constexpr MetricInfo kKnowsLeader{"proa.knows_leader", gauge,
                                         "1: this server knows who leads"};
inline constexpr MetricInfo kTerm{"proa.term", gauge, "The current term"};
inline constexpr MetricInfo kLastIndex{"proa.last_index", gauge, "Index of the last log entry"};
inline constexpr MetricInfo kCommitIndex{"proa.commit_index", gauge,
                                         "Index of the last entry known to be committed"};
inline constexpr MetricInfo kAppliedIndex{"proa.applied_index", gauge,
                                          "Index of the last applied entry"};

}  // namespace metric

/// All of them.
inline constexpr std::array kMetrics{
    metric::kApply,
    metric::kBarrier,
    metric::kVerifyLeader,
    metric::kRestore,
    metric::kRestoreUserSnapshot,
    metric::kStateFollower,
    metric::kStateCandidate,
    metric::kStateLeader,
    metric::kHeartbeatTimeout,
    metric::kLeaderLeaseTimeout,
    metric::kPeers,
    metric::kCommitTime,
    metric::kCommitNumLogs,
    metric::kDispatchLog,
    metric::kDispatchNumLogs,
    metric::kLastContact,
    metric::kFsmApplyBatch,
    metric::kFsmApplyBatchNum,
    metric::kFsmSnapshot,
    metric::kFsmRestore,
    metric::kFsmLastRestore,
    metric::kRpcHeartbeat,
    metric::kRpcAppendEntries,
    metric::kRpcStoreLogs,
    metric::kRpcRequestVote,
    metric::kRpcRequestPreVote,
    metric::kRpcInstallSnapshot,
    metric::kReplicationRpc,
    metric::kReplicationLogs,
    metric::kReplicationHeartbeat,
    metric::kReplicationInstallSnapshot,
    metric::kTakeSnapshot,
    metric::kSnapshotCreate,
    metric::kSnapshotPersist,
    metric::kCompactLogs,
    metric::kMainSaturation,
    metric::kFsmSaturation,
    metric::kWriteStage,
    metric::kRoundEntries,
    metric::kDraftTime,
    metric::kDraftsDiscarded,
    metric::kInboxProposals,
    metric::kSyncTime,
    metric::kLogWritten,
    metric::kLogBytes,
    metric::kLogFull,
    metric::kRepairs,
    metric::kRepairing,
    metric::kDiverged,
    metric::kSnapshotBytes,
    metric::kSnapshotFailures,
    metric::kLeads,
    metric::kKnowsLeader,
    metric::kTerm,
    metric::kLastIndex,
    metric::kCommitIndex,
    metric::kAppliedIndex,
};

}  // namespace proa
