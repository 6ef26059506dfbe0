#pragma once

#include "proa/model/configuration.hpp"
#include "proa/model/hard_state.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/model/snapshot_meta.hpp"
#include "proa/port/stable_store.hpp"

namespace proa::driver {

/// Keys in the stable store. The first three are those of hashicorp/raft. Numbers have eight bytes,
/// the highest first.
inline constexpr const char* kCurrentTermKey = "CurrentTerm";
inline constexpr const char* kLastVoteTermKey = "LastVoteTerm";
inline constexpr const char* kLastVoteAddressKey = "LastVoteCand";
inline constexpr const char* kLastVoteIdKey = "ProaLastVoteId";
inline constexpr const char* kRepairFloorKey = "ProaRepairFloor";
inline constexpr const char* kTornFloorKey = "ProaTornFloor";
inline constexpr const char* kDivergedKey = "ProaDivergedAt";
inline constexpr const char* kCatchUpKey = "ProaCatchUpTo";
inline constexpr const char* kServerIdKey = "ProaServerId";
inline constexpr const char* kClusterKey = "ProaCluster";
inline constexpr const char* kClusterBeforeKey = "ProaClusterBefore";
inline constexpr const char* kRecoveredAtKey = "ProaRecoveredAt";
inline constexpr const char* kRecoveredFromKey = "ProaRecoveredFrom";
inline constexpr const char* kRecoveringKey = "ProaRecovering";
inline constexpr const char* kLogBegunKey = "ProaLogBegun";
inline constexpr const char* kLogEndKey = "ProaLogEnd";

/// Saves the whole state in one atomic step.
Result<void> save(StableStore& store, const HardState& state);
/// Errors: corrupt, if a value has the wrong size.
Result<HardState> load_hard_state(const StableStore& store);

/// Checks that the data belongs to server `id`. Errors: invalid_config, if it is another server's.
Result<void> check_server_id(const StableStore& store, const ServerId& id);
Result<void> save_server_id(StableStore& store, const ServerId& id);

/// The identity of the cluster that `configuration` founds. The order of its servers does not
/// matter, so servers that are bootstrapped one by one agree.
ClusterId cluster_of(const Configuration& configuration);
/// Gives recovered data a new identity, so that servers which were left out cannot come back. It
/// depends on the old one, `configuration` and `nonce` only, however often it is called for data
/// that ends at `last`, so all recovered servers agree. `in_data` is the old one in snapshot or
/// log, used if the stable store has none. Data without an identity stays without.
Result<void> renew_cluster(StableStore& store, const Configuration& configuration, LogIndex last,
                           ClusterId in_data = {}, std::uint64_t nonce = 0);
/// For a start with data, or without. Without data a server belongs to no cluster.
Result<void> settle_cluster(StableStore& store, HardState& state, bool has_data);
/// A recovery changes identity, snapshots and log one after another. No server may start in
/// between. `last`: the term in which the recovered data ends.
Result<void> begin_recovery(StableStore& store, Term last);
Result<void> end_recovery(StableStore& store);
/// Errors: invalid_config, if a recovery is under way.
Result<void> check_no_recovery(const StableStore& store);

/// Nothing was ever written to the log. An emptied log still knows its next index.
bool is_untouched(const LogSummary& log);

/// Notes in the stable store that the log holds something durable.
Result<void> note_log(StableStore& store);
/// Errors: corrupt, if note_log() was called but the log was never written to. Then the log was
/// lost or replaced.
Result<void> check_log(const StableStore& store, const LogSummary& log);

/// Notes the last durable entry of a server that stops. A log store cannot tell damage at its end
/// from a write that a crash has interrupted.
Result<void> note_log_end(StableStore& store, LogPosition last);
/// Describes the loss if both `log` and `snapshot` end before the noted entry.
Result<std::optional<std::string>> loss_since_stop(const StableStore& store, const LogSummary& log,
                                                   const std::optional<SnapshotMeta>& snapshot);
/// Call it before the log changes: a leader may replace the noted entry by one of an older term.
Result<void> forget_log_end(StableStore& store);

}  // namespace proa::driver
