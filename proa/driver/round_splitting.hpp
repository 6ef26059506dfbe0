#pragma once

#include <cstddef>

#include "proa/base/time.hpp"
#include "proa/driver/trials.hpp"

namespace proa::driver {

/// Decides whether a leader splits the commands of many callers into two rounds that overlap. Then
/// disks and network work for one round while the leader answers the callers of the other, but
/// every server syncs twice as often. Trials show which way commits more. Threads: the loop.
class RoundSplitting {
 public:
  /// Splitting needs so many commands that are open at once, or so many bytes in commands that are
  /// smaller on average. Two rounds of larger commands may not fit into the log cache.
  static constexpr std::size_t kCommandsMin = 512;
  static constexpr std::size_t kBytesMin = std::size_t{2} << 20;
  static constexpr unsigned kPeriodRounds = 16;  ///< twice as many if they are split
  static constexpr unsigned kPeriodsPerTrialMax = 256;

  bool splits() const { return trials_.is_on(); }
  /// The most commands that were open at once lately.
  std::size_t load() const;

  /// `commands` wait in the inbox or are uncommitted.
  void on_open(std::size_t commands);
  void on_open_bytes(std::size_t bytes);  ///< of those commands
  void on_committed(const Trials::Round& round, Instant now);

 private:
  Trials trials_{{.periods_per_trial_max = kPeriodsPerTrialMax}};
  std::size_t load_ = 0;         ///< in this period
  std::size_t load_before_ = 0;  ///< in the previous one
  std::size_t bytes_ = 0;        ///< the most that were open in this period
};

}  // namespace proa::driver
