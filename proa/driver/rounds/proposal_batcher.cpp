#include "proa/driver/rounds/proposal_batcher.hpp"

#include <algorithm>

#include "proa/base/detail/round_trip.hpp"

namespace proa::driver {

/// A second round waits for a third of the load, so that it is worth its syncs.
std::size_t ProposalBatcher::proposals_min(Instant now) const {
  if (uncommitted_.empty()) return expected_ > 0 && now < pause_ends_ ? expected_ : 1;
  if (next_overlap() <= now) return 1;
  if (uncommitted_.size() > 1 || !splitting_.splits()) return kNoRound;
  return std::max<std::size_t>(splitting_.load() / 3, 1);
}

std::size_t ProposalBatcher::proposals_max() const {
  return splitting_.splits() ? (splitting_.load() + 1) / 2 : SIZE_MAX;
}

Instant ProposalBatcher::pause() {
  paused_ = true;
  return pause_ends_;
}

void ProposalBatcher::cancel_pause() {
  expected_ = 0;
  pause_ends_ = Instant::never();
}

/// Beyond its round trip, the last round has waited for disks, processors or a narrow line. Rounds
/// that follow each other sooner would only wait there. If that time is short, even callers that a
/// pause could gather lose little by rounds that overlap.
Instant ProposalBatcher::next_overlap() const {
  if (!may_overlap() || uncommitted_.empty()) return Instant::never();
  const Duration gap =
      std::max(detail::gap_between(kRoundsPerTrip, round_trip_), last_round_time_ - round_trip_);
  const bool has_room = open() < kOpenRoundsMax && uncommitted_bytes() < sizes_.round_bytes;
  const bool gains = gap <= round_trip_ / 2 || !pauses();
  return has_room && gains ? uncommitted_.back().began + gap : Instant::never();
}

/// A command gains about half a round trip if rounds overlap. If the disks take more than two round
/// trips, callers that wait would lose more than that without the pause.
bool ProposalBatcher::may_overlap() const {
  return detail::is_distant(round_trip_) && last_round_time_ <= 3 * round_trip_;
}

bool ProposalBatcher::pauses() const {
  return pausing_.pauses() && (gathering_.gathers() || !may_overlap());
}

bool ProposalBatcher::overlaps() const {
  return std::ranges::any_of(uncommitted_, &Round::overlaps);
}

std::size_t ProposalBatcher::uncommitted_bytes() const {
  std::size_t bytes = 0;
  for (const Round& round : uncommitted_)
    bytes += round.bytes;
  return bytes;
}

void ProposalBatcher::on_waiting(std::size_t proposals) {
  for (const Round& round : uncommitted_)
    proposals += round.commands;
  splitting_.on_open(proposals);
}

void ProposalBatcher::on_round(Instant now, std::size_t commands, LogIndex last,
                               std::size_t bytes) {
  end_pause(commands);
  uncommitted_.push_back({.began = now,
                          .commands = commands,
                          .bytes = bytes,
                          .last = last,
                          .overlaps = next_overlap() <= now});
}

void ProposalBatcher::on_committed(Instant now, LogIndex commit_index, std::size_t waiting,
                                   std::size_t waiting_bytes) {
  const std::size_t open_bytes = uncommitted_bytes() + waiting_bytes;
  std::size_t committed = 0;
  while (!uncommitted_.empty() && uncommitted_.front().last <= commit_index) {
    const Round& round = uncommitted_.front();
    last_round_time_ = now - round.began;
    round_time_ =
        round_time_ == Duration{} ? last_round_time_ : (round_time_ * 7 + last_round_time_) / 8;
    committed += round.commands;
    const Trials::Round measured = {.began = round.began, .commands = round.commands};
    if (!splitting_.splits()) {  // split rounds rarely pause or hold a voter
      pausing_.on_committed(measured, now);
      majority_first_.on_committed(measured, now, round.bytes);
    }
    splitting_.on_committed(measured, {.of_round = round.bytes, .open = open_bytes}, now);
    uncommitted_.pop_front();
  }
  if (committed > 0 && may_overlap() && pausing_.pauses())
    gathering_.on_committed(committed, uncommitted_.empty() ? waiting : 0);
  const bool two_take_turns = committed == 1 && waiting == 1;
  if ((committed <= 1 && !two_take_turns) || !uncommitted_.empty()) return;
  begin_pause(now, std::min(committed + waiting, proposals_max()));
}

void ProposalBatcher::on_lost_leadership() {
  uncommitted_.clear();
  splitting_ = RoundSplitting{sizes_.split_commands};
  majority_first_ = MajorityFirst{sizes_};
  pausing_ = {};
  gathering_ = {};
  cancel_pause();
}

void ProposalBatcher::begin_pause(Instant now, std::size_t expected) {
  if (!pauses()) return;
  paused_ = false;
  expected_ = expected;
  pause_ends_ = now + std::min(round_time_ / 2, kPauseMax);
}

void ProposalBatcher::end_pause(std::size_t commands) {
  if (expected_ == 0) return;
  if (paused_) pausing_.on_pause_ended(commands >= expected_);
  cancel_pause();
}

}  // namespace proa::driver
