#include "proa/driver/state_metrics.hpp"

#include <algorithm>

namespace proa::driver {
namespace {

enum Gauge : std::uint8_t {
  leads,
  knows_leader,
  term,
  last_index,
  commit_index,
  applied_index,
  repairing,
  diverged
};
constexpr std::array kGauges{metric::kLeads,     metric::kKnowsLeader, metric::kTerm,
                             metric::kLastIndex, metric::kCommitIndex, metric::kAppliedIndex,
                             metric::kRepairing, metric::kDiverged};

std::string_view counter_of(core::Role role) {
  switch (role) {
    case core::Role::follower:
      return metric::kStateFollower;
    case core::Role::candidate:
      return metric::kStateCandidate;
    case core::Role::leader:
      return metric::kStateLeader;
  }
  return {};
}

}  // namespace

void StateMetrics::on_effects(const core::Effects& effects, const core::View& view) {
  if (role_ != view.role) on_role(effects, view);
  if (view.role == core::Role::leader && role_ == view.role && committed_ < view.commit_index) {
    metrics_->set_gauge(metric::kCommitNumLogs,
                        metric_value(view.commit_index.value - committed_.value));
  }
  role_ = view.role;
  term_ = view.term;
  committed_ = view.commit_index;
  deadline_passed_ = false;
}

/// A leader that steps down in its own term has lost its majority, was removed, or its disk,
/// state machine or replication hangs.
void StateMetrics::on_role(const core::Effects& effects, const core::View& view) {
  metrics_->increment(counter_of(view.role), 1);
  if (!deadline_passed_) return;
  if (role_ == core::Role::follower) metrics_->increment(metric::kHeartbeatTimeout, 1);
  const bool stalls = std::ranges::any_of(effects.incidents, [](const core::Incident& incident) {
    return incident.kind == core::Incident::Kind::stalled;
  });
  if (role_ == core::Role::leader && term_ == view.term && !effects.removed && !stalls) {
    metrics_->increment(metric::kLeaderLeaseTimeout, 1);
  }
}

void StateMetrics::on_turn_end(const core::View& view, LogIndex applied) {
  set(leads, view.role == core::Role::leader ? 1 : 0);
  set(knows_leader, view.leader ? 1 : 0);
  set(term, view.term.value);
  set(last_index, view.last_log.index.value);
  set(commit_index, view.commit_index.value);
  set(applied_index, applied.value);
  const std::uint64_t repairs = view.repair >= Repair::log ? 1 : 0;
  if (reported_[repairing] != repairs) metrics_->increment(metric::kRepairs, metric_value(repairs));
  set(repairing, repairs);
  set(diverged, view.repair == Repair::diverged ? 1 : 0);
  if (revision_ == view.configurations_revision) return;
  revision_ = view.configurations_revision;
  metrics_->set_gauge(metric::kPeers,
                      metric_value(view.latest_configuration.configuration.servers.size()));
}

void StateMetrics::on_end() {
  set(leads, 0);
  set(knows_leader, 0);
}

void StateMetrics::set(std::size_t which, std::uint64_t value) {
  if (reported_[which] == value) return;
  reported_[which] = value;
  metrics_->set_gauge(kGauges[which], metric_value(value));
}

}  // namespace proa::driver
