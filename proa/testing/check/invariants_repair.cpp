// What a server may lose to damage, and what it must do about that.
#include <algorithm>
#include <utility>

#include "proa/testing/check/invariants.hpp"

namespace proa::testing {

void Invariants::disk_damaged(std::size_t server) {
  shadows_[server].corrupted = true;
  shadows_[server].may_lose = true;
}

/// Called before the shadow loses anything. What the server has confirmed still counts for commits.
void Invariants::note_loss(ServerShadow& at) {
  const LogIndex known = at.known_durable.value_or(at.log.last());
  const LogIndex last = at.log.term_at(known) ? known : at.log.last();
  const Term term = at.log.term_at(last).value_or(at.snapshot.term);
  lost_.push_back(at);
  at.lost = std::max(at.lost.value_or(LogPosition{}), LogPosition{.term = term, .index = last});
  at.acknowledged = {};
}

/// The log must consist of entries that the cluster has written.
void Invariants::log_lost(ServerShadow& at, const EntriesSummary& found) {
  note_loss(at);
  ++counters_.logs_damaged;
  coverage_.happened(found.entries.empty() ? Sometimes::whole_log_lost : Sometimes::log_end_lost);
  const LogIndex base = previous(found.entries.first);
  const Term base_term = committed(base) != nullptr ? committed(base)->term : Term{};
  at.log.restart_after({.term = at.log.term_at(base).value_or(base_term), .index = base});
  for (LogIndex index = found.entries.first; index <= found.entries.last; index = next(index)) {
    const auto later = std::ranges::upper_bound(found.term_starts, index, {}, &LogPosition::index);
    const KnownEntry* known = later == found.term_starts.begin()
                                  ? nullptr
                                  : known_entry({.term = std::prev(later)->term, .index = index});
    if (known == nullptr) {
      return violated("corruption is never silent: the log of " + at.id.value +
                      " came back with an entry at " + to_string(index) + " that no server wrote");
    }
    at.log.append(known->facts);
  }
}

/// A damaged snapshot may be listed, but the server has started without it.
void Invariants::started_from(ServerShadow& at, LogPosition snapshot) {
  if (at.corrupted && snapshot < at.snapshot) {
    at.snapshot = snapshot;
    at.snapshot_needs = {};
  }
  end_loss_if_repaired(at);
}

void Invariants::end_loss_if_repaired(ServerShadow& at) {
  if (!at.lost || durable_end(at) < *at.lost) return;
  at.lost.reset();
  ++counters_.losses_repaired;
}

// After the next write nothing else shows the loss.
void Invariants::check_knows_loss(const ServerShadow& at, const HardState& state, const char* how) {
  if (!at.lost || *at.lost <= floor_of(state)) return;
  violated("a loss is remembered: " + at.id.value + " has lost its log up to " +
           to_string(*at.lost) + ", and " + how + " with the floor " + to_string(floor_of(state)));
}

void Invariants::check_floor_stays(const ServerShadow& at, const HardState& state) {
  if (floor_of(state) < floor_of(at.hard_state)) check_knows_loss(at, state, "saves its term");
}

// A request may be repeated after the election has ended.
void Invariants::check_vote_after_loss(const ServerShadow& from,
                                       const RequestVoteRequest& request) {
  if (!from.lost || *from.lost <= request.last_log || leaders_.contains(request.term)) return;
  violated("no vote after a loss: " + from.id.value + " has lost its log up to " +
           to_string(*from.lost) + ", and votes for " + request.candidate.id.value +
           ", whose log ends at " + to_string(request.last_log));
}

bool Invariants::has_lost_voter() const {
  const auto lacks_one = [this](const Configuration& configuration) {
    return std::ranges::any_of(configuration.servers, [&](const Server& member) {
      return configuration.has_vote(member.id) && !number_of(member.id);
    });
  };
  return lacks_one(members_.latest) || lacks_one(members_.committed);
}

bool Invariants::needs_lost_voter() const {
  const auto has_majority = [this](const ServerShadow& candidate, bool with_doubts) {
    const LogPosition end = durable_end(candidate);
    const auto grants = std::ranges::count_if(shadows_, [&](const ServerShadow& voter) {
      return candidate.latest.has_vote(voter.id) && durable_end(voter) <= end &&
             (with_doubts || floor_of(voter.hard_state) <= end);
    });
    return candidate.latest.has_vote(candidate.id) &&
           std::cmp_greater_equal(grants, candidate.latest.quorum());
  };
  const auto any_has_majority = [&](bool with_doubts) {
    return std::ranges::any_of(shadows_,
                               [&](const auto& one) { return has_majority(one, with_doubts); });
  };
  return has_lost_voter() && any_has_majority(true) && !any_has_majority(false);
}

}  // namespace proa::testing
