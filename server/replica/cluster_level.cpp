#include "server/replica/cluster_level.hpp"

#include <chrono>

#include "kv/limits.hpp"

namespace proa::server {
namespace {

/// A new leader has then heard the levels of all running members.
constexpr Duration kTimeForLevelToRise = std::chrono::milliseconds{300};
constexpr Duration kPauseBeforeAskingAgain = std::chrono::milliseconds{100};

}  // namespace

void ClusterLevel::follow() {
  if (is_asking_ || has_caught_up_ || known() || !view_->knows_leader()) return;
  is_asking_ = true;
  view_->raft->read_index().then([weak = weak_from_this()](const Result<LogIndex>& index) {
    if (const auto self = weak.lock()) self->on_caught_up(index);
  });
}

void ClusterLevel::on_caught_up(const Result<LogIndex>& index) {
  last_error_ = index ? std::nullopt : std::optional{index.error()};
  const Duration pause = index ? kTimeForLevelToRise : kPauseBeforeAskingAgain;
  view_->runtime->start_timer(view_->runtime->now() + pause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->is_asking_ = false;
    self->has_caught_up_ = !self->last_error_;
    self->follow();
  });
}

std::optional<std::uint64_t> ClusterLevel::known() {
  if (is_newest_) return kv::kLevel;
  const Status status = view_->raft->status();  // no event tells the commit of a configuration
  is_newest_ = status.level >= kv::kLevel;
  const bool is_rising = status.level < status.latest_configuration.configuration.level;
  if (is_newest_ || (has_caught_up_ && !is_rising)) return status.level;
  return std::nullopt;
}

Error ClusterLevel::why_unknown() const {
  if (!view_->knows_leader()) return view_->not_leader();
  Error why = last_error_.value_or(
      refusal(Errc::busy, "this server does not know the level of the cluster yet; try again"));
  why.outcome = Outcome::not_executed;
  return why;
}

}  // namespace proa::server
