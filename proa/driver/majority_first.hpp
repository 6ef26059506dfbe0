#pragma once

#include <utility>

#include "proa/base/time.hpp"
#include "proa/driver/round_sizes.hpp"
#include "proa/driver/trials.hpp"

namespace proa::driver {

/// Decides whether a leader sends a round to a majority first (core::Proposed::majority_first). The
/// other voters then store several rounds with one sync, which frees cores and disks that the
/// servers share. But the round waits for certain voters instead of the fastest ones. Trials show
/// which way commits more. Threads: the loop.
class MajorityFirst {
 public:
  static constexpr unsigned kPeriodsPerTrialMax = 256;

  explicit MajorityFirst(const RoundSizes& sizes)
      : steady_gap_(sizes.steady_gap), period_rounds_(sizes.steady_period_rounds) {}

  /// For a round that begins now.
  bool is_used(Instant now) const { return trials_.is_on() && now < steady_until_; }

  void on_committed(const Trials::Round& round, Instant now) {
    if (std::exchange(steady_until_, round.began + steady_gap_) <= round.began) return;
    trials_.on_committed(round, now);
    if (trials_.rounds() >= period_rounds_) trials_.compare();
  }

 private:
  Duration steady_gap_;
  unsigned period_rounds_;
  Trials trials_{{.periods_per_trial_max = kPeriodsPerTrialMax}};
  Instant steady_until_ = {};
};

}  // namespace proa::driver
