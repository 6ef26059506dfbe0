#pragma once

#include <cstddef>

#include "proa/base/time.hpp"
#include "proa/driver/rounds/trials.hpp"
#include "proa/driver/turn/round_sizes.hpp"

namespace proa::driver {

/// Decides whether a leader sends a round to a majority first (core::Proposed::majority_first). The
/// other voters then store several rounds with one sync, which frees cores and disks that the
/// servers share. But the round waits for certain voters instead of the fastest ones. Trials show
/// which way commits more. Threads: the loop.
class MajorityFirst {
 public:
  static constexpr unsigned kPeriodsPerTrialMax = 256;
  /// Larger rounds gain little, since their time follows their bytes. Joined, they would cost a
  /// voter memory, and its sync would delay a round for long.
  static constexpr std::size_t kRoundBytesMax = std::size_t{32} << 10;

  explicit MajorityFirst(const RoundSizes& sizes)
      : steady_gap_(sizes.steady_gap), period_rounds_(sizes.steady_period_rounds) {}

  /// For a round that begins now. It is probably as large as the last one.
  bool is_used(Instant now) const { return trials_.is_on() && now < steady_until_; }

  void on_committed(const Trials::Round& round, Instant now, std::size_t bytes = 0) {
    const bool was_steady = round.began < steady_until_;
    steady_until_ = bytes <= kRoundBytesMax ? round.began + steady_gap_ : Instant{};
    if (!was_steady) return;
    trials_.on_committed(round, now);
    if (trials_.rounds() >= period_rounds_) trials_.compare();
  }

 private:
  Duration steady_gap_;
  unsigned period_rounds_;
  Trials trials_{{.periods_per_trial_max = kPeriodsPerTrialMax, .stays_with_any_gain = true}};
  Instant steady_until_ = {};
};

}  // namespace proa::driver
