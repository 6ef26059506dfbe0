#pragma once

#include <cstddef>

#include "proa/base/time.hpp"
#include "proa/driver/rounds/trials.hpp"

namespace proa::driver {

/// Decides whether a leader pauses before a round, until the callers of the last one have sent
/// again. It does while most pauses get all these callers. Otherwise the callers may be slow, and
/// fewer rounds may still commit more. Or they do not wait for their answers, and a pause only
/// delays them. Trials tell these apart. Threads: the loop.
class RoundPausing {
 public:
  /// A period has at least so many rounds and commands, or kPeriodRoundsMax rounds. With fewer
  /// commands, chance would often decide.
  static constexpr unsigned kPeriodRounds = 16;
  static constexpr std::size_t kPeriodCommands = 1024;
  static constexpr unsigned kPeriodRoundsMax = 64;
  static constexpr unsigned kPeriodsPerTrialMax = 16;

  bool pauses() const { return trials_.is_on(); }
  void on_pause_ended(bool got_all) { ++(got_all ? complete_ : incomplete_); }
  void on_committed(const Trials::Round& round, Instant now);

 private:
  Trials trials_{{.begins_on = true, .periods_per_trial_max = kPeriodsPerTrialMax}};
  unsigned complete_ = 0;    ///< pauses of this period that got all callers
  unsigned incomplete_ = 0;  ///< the other ones
};

}  // namespace proa::driver
