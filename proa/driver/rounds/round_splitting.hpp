#pragma once

#include <cstddef>

#include "proa/base/time.hpp"
#include "proa/driver/rounds/trials.hpp"

namespace proa::driver {

/// Decides whether a leader splits the commands of many callers into two rounds that overlap. Then
/// disks and network work for one round while the leader answers the callers of the other, but
/// every server syncs twice as often. Trials show which way commits more. Threads: the loop.
class RoundSplitting {
 public:
  /// Splitting needs `commands_min` that are open at once, or so many bytes during most rounds.
  static constexpr std::size_t kBytesMin = std::size_t{2} << 20;
  /// Bytes are no reason to split larger rounds: the log cache would lose them too early.
  static constexpr std::size_t kRoundBytesMax = std::size_t{5} << 20;
  static constexpr unsigned kPeriodRounds = 16;  ///< twice as many if they are split
  static constexpr unsigned kPeriodsPerTrialMax = 256;

  struct Bytes {
    std::size_t of_round = 0;
    std::size_t open = 0;  ///< of all commands, when the round is committed
  };

  explicit RoundSplitting(std::size_t commands_min) : commands_min_(commands_min) {}

  bool splits() const { return trials_.is_on(); }
  /// The most commands that were open at once lately.
  std::size_t load() const;

  /// `commands` wait in the inbox or are uncommitted.
  void on_open(std::size_t commands);
  void on_committed(const Trials::Round& round, Bytes bytes, Instant now);

 private:
  std::size_t commands_min_;
  Trials trials_{{.periods_per_trial_max = kPeriodsPerTrialMax}};
  std::size_t load_ = 0;            ///< in this period
  std::size_t load_before_ = 0;     ///< in the previous one
  unsigned rounds_with_bytes_ = 0;  ///< of this period, with kBytesMin open
  std::size_t largest_round_ = 0;   ///< its bytes, in this period
};

}  // namespace proa::driver
