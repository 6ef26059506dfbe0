#include "proa/driver/rounds/round_splitting.hpp"

#include <algorithm>
#include <utility>

namespace proa::driver {

std::size_t RoundSplitting::load() const { return std::max(load_before_, load_); }

void RoundSplitting::on_open(std::size_t commands) { load_ = std::max(load_, commands); }

void RoundSplitting::on_committed(const Trials::Round& round, Bytes bytes, Instant now) {
  if (bytes.open >= kBytesMin) ++rounds_with_bytes_;
  largest_round_ = std::max(largest_round_, bytes.of_round);
  trials_.on_committed(round, now);
  if (trials_.rounds() < (splits() ? 2 : 1) * kPeriodRounds) return;
  load_before_ = std::exchange(load_, 0);
  const bool has_bytes = 2 * std::exchange(rounds_with_bytes_, 0) > trials_.rounds();
  const bool rounds_fit = std::exchange(largest_round_, 0) <= kRoundBytesMax;
  const bool has_many = load_before_ >= (has_bytes && rounds_fit ? 2 : commands_min_);
  if (has_many || splits()) trials_.compare();
  if (!has_many) trials_.turn_off();
}

}  // namespace proa::driver
