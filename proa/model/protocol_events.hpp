#pragma once

#include <cstdint>
#include <variant>

#include "proa/base/ids.hpp"
#include "proa/base/time.hpp"

namespace proa {

/// A leader's heartbeat to `peer` failed, and the one before it did not.
struct HeartbeatFailed {
  ServerId peer = {};
  Duration last_contact_age = {};  ///< time since its last reply, or since the leader was elected
  friend bool operator==(const HeartbeatFailed&, const HeartbeatFailed&) = default;
};

/// `peer` answers again after HeartbeatFailed.
struct HeartbeatResumed {
  ServerId peer = {};
  friend bool operator==(const HeartbeatResumed&, const HeartbeatResumed&) = default;
};

/// Another server asked this one for its vote (paper §5.2).
struct VoteRequested {
  ServerId candidate = {};  ///< empty: hashicorp/raft before 1.3.7
  Term term = {};
  bool pre_vote = false;  ///< it asked whether it would get the vote (thesis §9.6)
  bool granted = false;
  friend bool operator==(const VoteRequested&, const VoteRequested&) = default;
};

enum class ElectionCause : std::uint8_t {
  no_leader,    ///< no heartbeat of a leader for an election timeout
  no_majority,  ///< no server won the previous election
  transfer,     ///< the leader transfers its leadership to this server
};

/// This server began an election.
struct ElectionStarted {
  Term term = {};  ///< that it wants to lead
  ElectionCause cause = {};
  friend bool operator==(const ElectionStarted&, const ElectionStarted&) = default;
};

enum class StepDownCause : std::uint8_t {
  newer_term,    ///< another server has a newer term
  no_majority,   ///< no majority replied within Config::leader_lease_timeout, or got its entries
  transferred,   ///< another server was elected after a leadership transfer
  removed,       ///< its removal or demotion is committed
  disk_stalled,  ///< its disk does not finish a write
  lacks_state    ///< see Repair::state and Repair::diverged
};

/// This server led `term` and does not any more. A server that shuts down reports only RoleChanged.
struct SteppedDown {
  Term term = {};
  StepDownCause cause = {};
  friend bool operator==(const SteppedDown&, const SteppedDown&) = default;
};

using ProtocolEvent =
    std::variant<HeartbeatFailed, HeartbeatResumed, VoteRequested, ElectionStarted, SteppedDown>;

const char* to_string(ElectionCause cause);  ///< for log lines, e.g. `no majority replies`
const char* to_string(StepDownCause cause);

}  // namespace proa
