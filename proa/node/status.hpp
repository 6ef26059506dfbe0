#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/time.hpp"
#include "proa/model/configuration.hpp"
#include "proa/model/long_work.hpp"
#include "proa/model/peer_progress.hpp"

namespace proa {

/// The role of a server. `shutdown` is final.
enum class Role : std::uint8_t { follower, candidate, leader, shutdown };

/// The state of a node at the end of one of its turns.
struct Status {
  Role role = Role::follower;
  Term term = {};
  std::optional<Server> leader = {};  ///< the leader of `term`, if this server knows it
  LogPosition last_log = {};          ///< the end of the log or of the snapshot, whichever is later
  LogIndex commit_index = {};
  LogIndex durable_index = {};  ///< entries up to here are on this server's disk
  LogIndex applied_index = {};  ///< the state machine has everything up to here
  LogPosition snapshot = {};
  ConfigurationAt latest_configuration = {};
  ConfigurationAt committed_configuration = {};
  std::optional<Instant> last_contact = {};  ///< with the leader; for a leader, with any follower
  ClusterId cluster = {};                    ///< the identity of the cluster; 0: not known yet
  std::optional<Duration> last_contact_age = {};  ///< time since last_contact
  std::uint64_t fsm_pending = 0;           ///< committed entries that wait for the state machine
  std::vector<PeerProgress> peers = {};    ///< on a leader: every other server
  std::string leader_published = {};       ///< Config::published of `leader`; empty: not known
  std::optional<LongWork> long_work = {};  ///< as in the last LongWorkChanged
};

const char* to_string(Role role);  ///< as in hashicorp/raft, e.g. `Follower`

}  // namespace proa
