#include "proa/core/consensus.hpp"

namespace proa::core {

/// Whether the log has only the configuration that bootstrap_cluster wrote.
bool Consensus::is_new_cluster() const {
  return hard_state_.cluster != ClusterId{} && commit_index_ == LogIndex{} &&
         last_index() == LogIndex{1};
}

/// Whether this candidate may become the first leader of a new cluster. If one of the listed
/// servers ran before, alone or elsewhere, it has data that its users expect in the new cluster. So
/// the candidate waits until every server has answered, or for an election timeout, and does not
/// campaign while one of them belongs to another cluster.
bool Consensus::may_begin_cluster(const Candidate& candidate) const {
  if (!is_new_cluster()) return true;
  if (!foreign_members_.empty()) return false;
  return candidate.waited_for_all || candidate.answered_by.size() + 1 >= latest().voters();
}

/// Why a new cluster has no leader. Empty: nothing prevents it.
std::string Consensus::bootstrap_obstacle() const {
  if (foreign_members_.empty() || !is_new_cluster()) return {};
  const Server* const member = latest().find(*foreign_members_.begin());
  if (member == nullptr) return {};
  return member->id.value + " at " + member->address.value +
         " belongs to another cluster already, so this new one does not start. Add this server to "
         "that cluster, or correct the address";
}

void Consensus::vote_request_failed(Instant now, const RequestFailed& failed) {
  if (failed.is_other_cluster) foreign_members_.insert(failed.to);
  Candidate* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || !candidate->pre_vote || candidate->term != failed.what.term) return;
  candidate->answered_by.insert(failed.to);
  if (has_won(*candidate)) request_votes(now, false);
}

}  // namespace proa::core
