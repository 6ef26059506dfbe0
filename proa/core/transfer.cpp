#include <algorithm>
#include <tuple>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/core/consensus.hpp"

namespace proa::core {

/// Transfers leadership to another voter (thesis §3.10): refuses proposals until the target has the
/// whole log and that is committed, then tells it to start an election. Each of the two steps may
/// take an election timeout.
void Consensus::on(Instant now, const TransferRequested& requested) {
  Leader* leader = leading();
  if (leader == nullptr) return fail_proposal(requested.id, 1, not_leader());
  if (leader->transfer) return fail_proposal(requested.id, 1, transfer_in_progress());
  if (leader->restoring) return fail_proposal(requested.id, 1, restore_in_progress());
  const Result<ServerId> target = requested.to ? checked_target(*leader, *requested.to)
                                               : best_voter(now, *leader, Prefer::applied_log);
  if (!target) return fail_proposal(requested.id, 1, target.error());
  begin_transfer(now, *leader, requested.id, *target);
  if (!requested.to) leader->transfer->may_change_until = now + options_.election_timeout;
  advance_commit(now);  // during a transfer, a majority commits without this server's disk
}

void Consensus::begin_transfer(Instant now, Leader& leader, ProposalId id, const ServerId& target) {
  leader.transfer =
      Transfer{.id = id, .target = target, .deadline = now + options_.election_timeout};
  send_timeout_now_if_ready(now);
}

/// A server that is down may still have the greatest match index.
bool Consensus::answered_lately(Instant now, const Progress& peer) const {
  return !peer.is_unreachable && now - peer.last_contact <= options_.leader_lease_timeout;
}

Result<ServerId> Consensus::checked_target(Leader& leader, const ServerId& wanted) const {
  if (wanted == self()) {
    return refused(Errc::invalid_config, "cannot transfer leadership to itself");
  }
  const Progress* peer = leader.find(wanted);
  if (peer == nullptr) {
    return refused(Errc::invalid_config, "cannot find replication state for " + wanted.value +
                                             ": it is not in the configuration");
  }
  if (!peer->has_vote()) {
    return refused(Errc::invalid_config, wanted.value + " has no vote, so it cannot be elected");
  }
  return wanted;
}

/// Returns the voter with the greatest match index among those that answered lately.
/// hashicorp/raft's pickServer also chooses silent ones. A server that has just started may have
/// the whole log and still answer no caller for seconds.
Result<ServerId> Consensus::best_voter(Instant now, const Leader& leader, Prefer prefer) const {
  const auto rank = [&](const Progress& peer) {
    const bool can_answer = prefer == Prefer::applied_log && !peer.still_applies;
    return std::tuple{answered_lately(now, peer), can_answer, peer.match_index};
  };
  const Progress* best = nullptr;
  for (const Progress& peer : leader.peers) {
    if (leader.transfer && std::ranges::contains(leader.transfer->given_up, peer.server.id))
      continue;
    if (peer.has_vote() && (best == nullptr || rank(*best) < rank(peer))) best = &peer;
  }
  if (best == nullptr) return refused(Errc::peer_unreachable, "cannot find peer");
  return best->server.id;
}

/// Tells the target to campaign once it has the whole log: then no voter has a newer one (paper
/// §5.4.1). A requested transfer also waits for the commit of that log. With five servers, leader
/// and target are no majority, and callers would not learn what became of uncommitted entries.
void Consensus::send_timeout_now_if_ready(Instant now) {
  Leader* leader = leading();
  if (leader == nullptr || !leader->transfer || leader->transfer->timeout_now_sent) return;
  Transfer& transfer = *leader->transfer;
  const Progress* target = leader->find(transfer.target);
  if (target == nullptr) return;
  if (target->match_index < last_index()) return;
  if (transfer.id != ProposalId{} && commit_index_ < last_index()) return;
  send(transfer.target, TimeoutNowRequest{.leader = options_.self},
       {.term = leader->term, .kind = SentKind::timeout_now});
  transfer.timeout_now_sent = true;
  transfer.deadline = now + options_.election_timeout;
}

void Consensus::check_transfer(Instant now, Leader& leader) {
  if (!leader.transfer || now < leader.transfer->deadline) return;
  end_transfer(
      leader,
      Error{.code = Errc::deadline,
            .outcome = leader.transfer->timeout_now_sent ? Outcome::unknown : Outcome::not_executed,
            .detail = "leadership transfer timeout: " + leader.transfer->target.value +
                      " did not become the leader in time"});
  begin_waiting_changes(now);  // they waited for the transfer; the next commit may be far off
}

/// Completes the caller. If this server still leads, it accepts proposals again.
void Consensus::end_transfer(Leader& leader, std::optional<Error> error) {
  if (!leader.transfer) return;
  const ProposalId caller = leader.transfer->id;
  leader.transfer.reset();
  if (caller == ProposalId{}) return;  // the leader itself began it
  effects_.complete.push_back({.first = caller, .error = std::move(error)});
}

/// The target may have stopped a moment before the leader chose it. The next one has what is left
/// of the time for the first step. It needs as much of the log as the target has, so after a failed
/// TimeoutNow it gets the next one at once.
bool Consensus::change_target(Instant now, Leader& leader) {
  Transfer& transfer = *leader.transfer;
  const Progress* const target = leader.find(transfer.target);
  if (transfer.may_change_until <= now || target == nullptr) return false;
  transfer.given_up.push_back(transfer.target);
  const Result<ServerId> other = best_voter(now, leader, Prefer::applied_log);
  const Progress* const peer = other ? leader.find(*other) : nullptr;
  if (peer == nullptr || !answered_lately(now, *peer) || peer->match_index < target->match_index) {
    transfer.given_up.pop_back();
    return false;
  }
  transfer.target = *other;
  transfer.deadline = transfer.may_change_until;
  transfer.timeout_now_sent = false;
  send_timeout_now_if_ready(now);
  return true;
}

void Consensus::transfer_request_failed(Instant now, Leader& leader, const RequestFailed& failed) {
  const PeerId& to = failed.to;
  if (!leader.transfer || leader.transfer->target != to) return;
  const bool is_told = leader.transfer->timeout_now_sent;
  if (failed.what.kind != (is_told ? SentKind::timeout_now : SentKind::heartbeat)) return;
  if (change_target(now, leader) || !is_told) return;
  end_transfer(leader, Error{.code = Errc::peer_unreachable,
                             .detail = "failed to make TimeoutNow RPC to " + to.value});
  begin_waiting_changes(now);
}

/// Nothing to do: the target now campaigns, and its new term or the deadline ends the transfer.
void Consensus::on(Instant, const Replied<TimeoutNowReply>&) {}

Error Consensus::transfer_in_progress() const {
  return refusal(Errc::leadership_transfer_in_progress,
                 "leadership is being transferred; try again when the new leader is known");
}

}  // namespace proa::core
