#include <algorithm>
#include <string>

#include "proa/base/assert.hpp"
#include "proa/core/consensus.hpp"
#include "proa/core/limits.hpp"

namespace proa::core {
namespace {

/// Why this voter could not help to commit a change; empty if it could.
std::string why_missing(const Server& voter, const Leader& leader, LogIndex last_index) {
  PROA_ASSERT(leader.check.has_value());
  const auto peer = std::ranges::find(leader.peers, voter.id,
                                      [](const Progress& each) { return each.server.id; });
  PROA_ASSERT(peer != leader.peers.end());
  const std::string& name = voter.id.value;
  if (peer->server.address != voter.address)
    return name + " may not answer at " + voter.address.value + " (demote it before it moves)";
  if (peer->acknowledged_round < leader.check->round) return name + " cannot be reached";
  if (peer->lacks_state()) return name + " has other data";
  if (peer->match_index < leader.check->log_end) return name + " lags";
  // It acknowledges the entries before its snapshot, which a restore or a recovery has left.
  if (last_index < peer->last_log) return name + " has other data";
  return {};
}

std::string doing(const ChangeRequested& change, bool had_vote) {
  const std::string& name = change.server.id.value;
  if (change.kind == ChangeKind::remove_server) return "removing " + name;
  if (change.kind == ChangeKind::demote_voter) return "demoting " + name;
  return (had_vote ? "moving " : "promoting ") + name;
}

}  // namespace

/// The new voters commit a change (paper §6). If they have no majority, the cluster commits nothing
/// more, and cannot take the change back. So each change of a vote or of a voter's address is
/// checked first.
bool Consensus::needs_check(const ChangeRequested& change, const Configuration& changed) const {
  const ServerId& id = change.server.id;
  return !change.is_forced && (has_vote(id) || changed.has_vote(id)) && changed != latest();
}

/// A caller that adds one voter and then removes another one expects that order.
bool Consensus::awaits_promotions(const Leader& leader, const ChangeRequested& change) const {
  const bool takes_vote =
      change.kind == ChangeKind::remove_server || change.kind == ChangeKind::demote_voter;
  return takes_vote && !change.is_forced && has_vote(change.server.id) &&
         !leader.new_voters.empty();
}

/// Earlier replies do not count: a peer may have stopped a moment ago.
void Consensus::begin_check(Instant now, Leader& leader) {
  leader.check = MajorityCheck{
      .round = leader.reads.unsent_round(),
      .log_end = last_index(),
      .deadline = now + multiplied(options_.election_timeout, kMajorityCheckTimeouts)};
  for (Progress& peer : leader.peers)
    peer.idle_append_due = true;
}

/// Absent if a majority of the changed configuration has passed the check, and a new voter too.
std::optional<Error> Consensus::obstacle_to(const Leader& leader, const ChangeRequested& change,
                                            const Configuration& changed) const {
  const std::string what = doing(change, has_vote(change.server.id));
  if (awaits_promotions(leader, change)) {
    return refusal(Errc::busy, what + " has to wait until " +
                                   leader.new_voters.front().server.id.value +
                                   " has caught up and has its vote; try again later");
  }
  std::size_t ready = 0;
  std::string missing;
  for (const Server& voter : changed.servers) {
    if (voter.suffrage != Suffrage::voter) continue;
    const std::string why = voter.id == self() ? "" : why_missing(voter, leader, last_index());
    if (why.empty()) {
      ++ready;
    } else if (!has_vote(voter.id)) {
      return refusal(Errc::busy, why + ", so it gets no vote; see its log, and try again");
    } else {
      missing += (missing.empty() ? "" : ", ") + why;
    }
  }
  if (changed.quorum() <= ready) return std::nullopt;
  return refusal(Errc::invalid_config,
                 what + " would leave no quorum of the " + std::to_string(changed.voters()) +
                     " voters: " + missing +
                     "; start or repair a missing voter first, or remove that one");
}

}  // namespace proa::core
