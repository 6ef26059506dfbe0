#include "proa/driver/rounds/trials.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::driver {
namespace {

/// If two commits are further apart than so many rounds, the callers were idle.
constexpr int kRoundsOfWorkMax = 4;
/// A technique costs processor time or delays callers, so it must save a sixteenth.
constexpr int kGainMin = 16;
constexpr unsigned kTrialBackoff = 4;

}  // namespace

Trials::Trials(Options options)
    : periods_per_trial_max_(options.periods_per_trial_max),
      stays_with_any_gain_(options.stays_with_any_gain),
      is_on_(options.begins_on),
      on_is_better_(options.begins_on) {}

void Trials::on_committed(const Round& round, Instant now) {
  const Duration since_commit = now - std::exchange(committed_at_, now);
  const Duration own = now - round.began;
  const Duration took = since_commit <= kRoundsOfWorkMax * own ? since_commit : own;
  ++period_.rounds;
  period_.all.commands += round.commands;
  period_.all.took += took;
  if (took > period_.longest.took) period_.longest = {.commands = round.commands, .took = took};
}

/// The longest round does not count: one stall of a disk or a machine would decide the comparison.
void Trials::compare() {
  const auto [rounds, all, longest] = std::exchange(period_, {});
  PROA_ASSERT(rounds >= 2);
  const auto commands = static_cast<std::int64_t>(all.commands - longest.commands);
  (is_on_ ? with_ : without_) = (all.took - longest.took) / commands;
  const Duration gain_min =
      on_is_better_ && stays_with_any_gain_ ? Duration{} : without_ / kGainMin;
  const bool on_is_better = with_ < without_ - gain_min;
  if (std::exchange(on_is_better_, on_is_better) != on_is_better) {
    periods_until_trial_ = periods_per_trial_ = 1;
  } else if (is_on_ != on_is_better) {  // the trial has lost
    periods_per_trial_ = std::min(kTrialBackoff * periods_per_trial_, periods_per_trial_max_);
    periods_until_trial_ = periods_per_trial_;
  }
  const bool is_trial = periods_until_trial_ == 0;
  if (!is_trial) --periods_until_trial_;
  is_on_ = on_is_better != is_trial;
}

void Trials::turn_off() {
  period_ = {};
  is_on_ = false;
}

}  // namespace proa::driver
