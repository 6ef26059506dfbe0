#include "proa/driver/round_splitting.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace proa::driver {
namespace {

/// If two commits are further apart than so many rounds, the callers have paused.
constexpr int kRoundsOfWorkMax = 4;
/// Splitting costs processor time, so it must save a sixteenth.
constexpr int kGainMin = 16;
constexpr unsigned kTrialBackoff = 4;

}  // namespace

std::size_t RoundSplitting::load() const { return std::max(load_before_, period_.load); }

void RoundSplitting::on_open(std::size_t commands) {
  period_.load = std::max(period_.load, commands);
}

void RoundSplitting::on_committed(const Round& round, Instant now) {
  const Duration since_commit = now - std::exchange(committed_at_, now);
  const Duration own = now - round.began;
  period_.took += since_commit <= kRoundsOfWorkMax * own ? since_commit : own;
  period_.commands += round.commands;
  if (++period_.rounds < (splits_ ? 2 : 1) * kPeriodRounds) return;
  const Period ended = std::exchange(period_, {});
  load_before_ = ended.load;
  const bool has_many = ended.load >= kCommandsMin;
  if (has_many || splits_) choose(ended);
  splits_ = splits_ && has_many;
}

void RoundSplitting::choose(const Period& ended) {
  (splits_ ? split_ : whole_) = ended.took / static_cast<std::int64_t>(ended.commands);
  const bool is_faster = split_ < whole_ - whole_ / kGainMin;
  if (std::exchange(splitting_is_faster_, is_faster) != is_faster) {
    periods_until_trial_ = periods_per_trial_ = 1;
  } else if (splits_ != is_faster) {  // the trial has lost
    periods_per_trial_ = std::min(kTrialBackoff * periods_per_trial_, kPeriodsPerTrialMax);
    periods_until_trial_ = periods_per_trial_;
  }
  const bool is_trial = periods_until_trial_ == 0;
  if (!is_trial) --periods_until_trial_;
  splits_ = is_faster != is_trial;
}

}  // namespace proa::driver
