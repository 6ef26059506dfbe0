#include <algorithm>

#include "proa/testing/check/invariants.hpp"

namespace proa::testing {
namespace {

/// The log holds the last entry of the newest snapshot, or begins right after it.
bool continues_snapshot(const ServerShadow& at) {
  return at.log.first() == next(at.snapshot.index) ||
         at.log.term_at(at.snapshot.index) == at.snapshot.term;
}

}  // namespace

/// The end of the log that the server would have after a restart, which removes a log that does not
/// continue the newest snapshot.
LogPosition Invariants::durable_end(const ServerShadow& at) const {
  const LogIndex last = at.log.last();
  if (!continues_snapshot(at) || last == at.snapshot.index) return at.snapshot;
  return {.term = at.log.term_at(last).value_or(Term{}), .index = last};
}

/// The newest configuration in that log, or nullptr. Terms and indexes of configurations only grow
/// within a log, so the newest one is the last in their order.
const Configuration* Invariants::durable_configuration(const ServerShadow& at) const {
  for (auto known = configurations_.rbegin(); known != configurations_.rend(); ++known) {
    const LogPosition& position = known->first;
    const EntryFacts* entry = position.index <= at.snapshot.index || position.index < at.log.first()
                                  ? committed(position.index)
                                  : at.log.find(position.index);
    const bool is_in_log = continues_snapshot(at) || position.index <= at.snapshot.index;
    const bool is_it =
        entry != nullptr && entry->term == position.term && entry->kind == EntryKind::configuration;
    if (is_in_log && is_it) return &known->second;
  }
  return nullptr;
}

/// By a majority of voters that have lost nothing beyond `end`.
bool Invariants::could_be_elected(const Configuration& configuration, LogPosition end) const {
  const auto grants = std::ranges::count_if(shadows_, [&](const ServerShadow& voter) {
    return configuration.has_vote(voter.id) && durable_end(voter) <= end && voter.lost <= end;
  });
  return static_cast<std::size_t>(grants) >= configuration.quorum();
}

// Leader completeness (paper §5.4), ahead of time: if all servers restarted, every server that
// could be elected in its own configuration would have all committed entries. Two configurations
// without a common majority break this rule long before there are two leaders. Left out are a
// user's restore until a majority has it, and servers that know that their log is too old.
void Invariants::check_possible_leaders() {
  const LogIndex last = last_committed();
  if (last == LogIndex{} || restoring_) return;
  const LogPosition needed{.term = committed(last)->term, .index = last};
  for (const ServerShadow& candidate : shadows_) {
    const LogPosition end = durable_end(candidate);
    if (end.index < std::max(candidate.hard_state.catch_up_to, candidate.snapshot_needs)) continue;
    const bool has_all = last <= candidate.snapshot.index ||
                         (continues_snapshot(candidate) && holds(candidate, needed));
    if (has_all) continue;
    const Configuration* configuration = durable_configuration(candidate);
    if (configuration == nullptr || !could_be_elected(*configuration, end)) continue;
    return violated("leader completeness, ahead of time: " + candidate.id.value +
                    ", whose log ends at " + to_string(end) + ", could be elected by " +
                    to_string(*configuration) + " without the committed entry " +
                    to_string(needed));
  }
}

}  // namespace proa::testing
