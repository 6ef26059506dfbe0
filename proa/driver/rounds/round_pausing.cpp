#include "proa/driver/rounds/round_pausing.hpp"

namespace proa::driver {

void RoundPausing::on_committed(const Trials::Round& round, Instant now) {
  trials_.on_committed(round, now);
  const bool is_enough = trials_.rounds() >= kPeriodRounds && trials_.commands() >= kPeriodCommands;
  if (!is_enough && trials_.rounds() < kPeriodRoundsMax) return;
  if (pauses() && incomplete_ <= complete_) {
    *this = {};  // a later comparison must not use figures of another load
    return;
  }
  trials_.compare();
  complete_ = incomplete_ = 0;
}

}  // namespace proa::driver
