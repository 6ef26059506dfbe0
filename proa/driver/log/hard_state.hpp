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
inline constexpr const char* kOtherVoterKey = "ProaOtherVoter";
inline constexpr const char* kStorageOwnerKey = "ProaStorageOwner";

/// Saves the whole state in one atomic step.
Result<void> save(StableStore& store, const HardState& state);
/// Errors: corrupt, if a value has the wrong size.
Result<HardState> load_hard_state(const StableStore& store);

/// Checks that the data belongs to server `id`. Errors: invalid_config, if it is another server's.
Result<void> check_server_id(const StableStore& store, const ServerId& id);
/// With it `owner`, the number for Fsm::claim_storage, unless one is stored.
Result<void> save_server_id(StableStore& store, const ServerId& id, std::uint64_t owner = 0);
Result<std::uint64_t> storage_owner(const StableStore& store);  ///< 0: none yet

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

/// Whether a server other than `self` has a vote, so that it can lead a repair.
bool has_other_voter(const Configuration& configuration, const ServerId& self);
/// Notes in the stable store that the log holds something durable. With `other_voter` also that
/// fact of its newest configuration: a start needs it when it cannot read the log.
Result<void> note_log(StableStore& store, std::optional<bool> other_voter = {});
/// As noted; false if nothing is. A server under repair had one, whatever its log says so far.
Result<bool> has_other_voter(const StableStore& store);
/// Raises HardState::repair_floor to at least `floor`, and forgets note_log() in the same step.
Result<void> raise_repair_floor(StableStore& store, LogPosition floor);
/// Whether the server has had entries, whatever is left of its log.
Result<bool> had_log(const StableStore& store);
/// Errors: corrupt, if note_log() was called but the log was never written to. Then the log was
/// lost or replaced.
Result<void> check_log(const StableStore& store, const LogSummary& log);

/// Notes the last durable entry of a server that stops. A log store cannot tell damage at its end
/// from a write that a crash has interrupted.
Result<void> note_log_end(StableStore& store, LogPosition last);
Result<std::optional<LogPosition>> noted_log_end(const StableStore& store);
/// Describes the loss if `log`, `snapshot` and the repair floor all end before the noted entry.
Result<std::optional<std::string>> loss_since_stop(const StableStore& store, const LogSummary& log,
                                                   const std::optional<SnapshotMeta>& snapshot);
/// Call it before the log changes: a leader may replace the noted entry by one of an older term.
Result<void> forget_log_end(StableStore& store);

}  // namespace proa::driver
