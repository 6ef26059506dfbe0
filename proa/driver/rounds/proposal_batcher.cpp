#include "proa/driver/rounds/proposal_batcher.hpp"

#include <algorithm>

#include "proa/base/detail/round_trip.hpp"

namespace proa::driver {

std::size_t ProposalBatcher::proposals_min(Instant now, std::size_t waiting_bytes) const {
  if (!has_room()) return kNoRound;
  if (wait_ends() <= now || waiting_bytes >= sizes_.round_bytes) return 1;
  return uncommitted_.empty() ? std::min(expected_, sizes_.round_commands) : sizes_.round_commands;
}

/// Beyond its round trip, the last round has waited for disks, processors or a narrow line. Rounds
/// that follow each other sooner would only wait there. A command gains about half a round trip if
/// rounds overlap, so they do not if that wait is long: its callers gain more from the pause.
Instant ProposalBatcher::wait_ends() const {
  if (uncommitted_.empty()) return pause_ends_;
  const Duration gap =
      std::max(detail::gap_between(kRoundsPerTrip, round_trip_), last_round_time_ - round_trip_);
  return has_room() && gap <= 2 * round_trip_ ? uncommitted_.back().began + gap : Instant::never();
}

bool ProposalBatcher::has_room() const {
  std::size_t bytes = 0;
  for (const Round& round : uncommitted_)
    bytes += round.bytes;
  return open() < kOpenRoundsMax && bytes < 2 * sizes_.round_bytes;
}

void ProposalBatcher::on_round(Instant now, std::size_t commands, LogIndex last,
                               std::size_t bytes) {
  pause_ends_ = {};
  uncommitted_.push_back({.began = now, .commands = commands, .bytes = bytes, .last = last});
}

void ProposalBatcher::on_committed(Instant now, LogIndex commit_index, std::size_t waiting) {
  std::size_t committed = 0;
  while (!uncommitted_.empty() && uncommitted_.front().last <= commit_index) {
    last_round_time_ = now - uncommitted_.front().began;
    round_time_ =
        round_time_ == Duration{} ? last_round_time_ : (round_time_ * 7 + last_round_time_) / 8;
    committed += uncommitted_.front().commands;
    uncommitted_.pop_front();
  }
  const bool two_take_turns = committed == 1 && waiting == 1;
  if (committed <= 1 && !two_take_turns) return;
  expected_ = committed + waiting;
  pause_ends_ = now + std::min(round_time_ / 2, kPauseMax);
}

void ProposalBatcher::on_lost_leadership() {
  uncommitted_.clear();
  pause_ends_ = {};
}

}  // namespace proa::driver
