#include "proa/driver/proposal_batcher.hpp"

#include <algorithm>

namespace proa::driver {

/// A second round waits for a third of the load, so that it is worth its syncs.
std::size_t ProposalBatcher::proposals_min(Instant now) const {
  if (uncommitted_.empty()) return expected_ > 0 && now < pause_ends_ ? expected_ : 1;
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

void ProposalBatcher::on_waiting(std::size_t proposals) {
  for (const Round& round : uncommitted_)
    proposals += round.commands;
  splitting_.on_open(proposals);
}

void ProposalBatcher::on_round(Instant now, std::size_t commands, LogIndex last,
                               std::size_t bytes) {
  end_pause(commands);
  uncommitted_.push_back({.began = now, .commands = commands, .bytes = bytes, .last = last});
}

void ProposalBatcher::on_committed(Instant now, LogIndex commit_index, std::size_t waiting,
                                   std::size_t waiting_bytes) {
  std::size_t open_bytes = waiting_bytes;
  for (const Round& round : uncommitted_)
    open_bytes += round.bytes;
  std::size_t committed = 0;
  while (!uncommitted_.empty() && uncommitted_.front().last <= commit_index) {
    const Round& round = uncommitted_.front();
    round_time_ =
        round_time_ == Duration{} ? now - round.began : (round_time_ * 7 + (now - round.began)) / 8;
    committed += round.commands;
    const Trials::Round measured = {.began = round.began, .commands = round.commands};
    if (!splitting_.splits()) pausing_.on_committed(measured, now);  // split rounds rarely pause
    splitting_.on_committed(measured, {.of_round = round.bytes, .open = open_bytes}, now);
    uncommitted_.pop_front();
  }
  const bool two_take_turns = committed == 1 && waiting == 1;
  if ((committed <= 1 && !two_take_turns) || !uncommitted_.empty()) return;
  begin_pause(now, std::min(committed + waiting, proposals_max()));
}

void ProposalBatcher::on_lost_leadership() {
  uncommitted_.clear();
  splitting_ = RoundSplitting{split_commands_};
  pausing_ = {};
  cancel_pause();
}

void ProposalBatcher::begin_pause(Instant now, std::size_t expected) {
  if (!pausing_.pauses()) return;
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
