#pragma once

#include <cstddef>

#include "proa/base/time.hpp"

namespace proa::driver {

/// Decides whether a leader splits the commands of many callers into two rounds that overlap. Then
/// disks and network work for one round while the leader answers the callers of the other, but
/// every server syncs twice as often. Which way commits more depends on the machines, so the leader
/// measures both, over periods of several rounds. Threads: the loop.
class RoundSplitting {
 public:
  static constexpr std::size_t kCommandsMin = 512;  ///< open at once; with fewer, splitting ends
  static constexpr unsigned kPeriodRounds = 16;     ///< twice as many if they are split
  /// The slower way gets one period after at most so many of the faster one.
  static constexpr unsigned kPeriodsPerTrialMax = 256;

  bool splits() const { return splits_; }
  /// The most commands that were open at once lately.
  std::size_t load() const;

  /// `commands` wait in the inbox or are uncommitted.
  void on_open(std::size_t commands);
  struct Round {
    Instant began = {};
    std::size_t commands = 0;
  };
  void on_committed(const Round& round, Instant now);

 private:
  struct Period {
    unsigned rounds = 0;
    std::size_t commands = 0;
    std::size_t load = 0;
    Duration took = {};
  };
  void choose(const Period& ended);

  Period period_;
  std::size_t load_before_ = 0;  ///< in the previous period
  Instant committed_at_ = {};
  Duration whole_ = {};               ///< for a command, in the last period without splitting
  Duration split_ = Duration::max();  ///< the same with splitting
  bool splits_ = false;
  bool splitting_is_faster_ = false;
  unsigned periods_per_trial_ = 1;
  unsigned periods_until_trial_ = 0;
};

}  // namespace proa::driver
