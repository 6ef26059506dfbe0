#include "proa/driver/rounds/round_gathering.hpp"

#include <algorithm>
#include <utility>

namespace proa::driver {

/// A command that has missed a round waits for up to a round. With rounds that overlap, every
/// command waits for about a quarter of one.
void RoundGathering::on_committed(std::size_t commands, std::size_t missed) {
  if (!gathers()) {
    --overlapping_left_;
    return;
  }
  period_.commands += commands;
  period_.missed += missed;
  if (++period_.rounds < kPeriodRounds) return;
  const Period ended = std::exchange(period_, {});
  if (4 * ended.missed <= ended.commands) {
    overlapping_next_ = kPeriodRounds;
    return;
  }
  overlapping_left_ = overlapping_next_;
  overlapping_next_ = std::min(4 * overlapping_next_, kOverlappingRoundsMax);
}

}  // namespace proa::driver
