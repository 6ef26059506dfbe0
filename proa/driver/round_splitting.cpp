#include "proa/driver/round_splitting.hpp"

#include <algorithm>
#include <utility>

namespace proa::driver {

std::size_t RoundSplitting::load() const { return std::max(load_before_, load_); }

void RoundSplitting::on_open(std::size_t commands) { load_ = std::max(load_, commands); }

void RoundSplitting::on_open_bytes(std::size_t bytes) { bytes_ = std::max(bytes_, bytes); }

void RoundSplitting::on_committed(const Trials::Round& round, Instant now) {
  trials_.on_committed(round, now);
  if (trials_.rounds() < (splits() ? 2 : 1) * kPeriodRounds) return;
  load_before_ = std::exchange(load_, 0);
  const std::size_t bytes = std::exchange(bytes_, 0);
  const bool has_large = kBytesMin <= bytes && bytes < load_before_ * kBytesMin;
  const bool has_many = has_large || load_before_ >= kCommandsMin;
  if (has_many || splits()) trials_.compare();
  if (!has_many) trials_.turn_off();
}

}  // namespace proa::driver
