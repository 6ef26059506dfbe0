#pragma once

#include <cstddef>

namespace proa::driver {

/// Decides whether a leader with distant followers gathers its callers in one round, or lets rounds
/// overlap. Callers that wait for their answers send again after a commit. A pause gathers them,
/// and then none of them waits for a disk that writes another round. Other callers send at any
/// time, so they gain from rounds that overlap. Their rate is the same either way, so Trials would
/// not find that gain. Threads: the loop.
class RoundGathering {
 public:
  static constexpr unsigned kPeriodRounds = 16;
  /// After a period in which gathering has failed, rounds overlap for a period. Each further
  /// failure makes that four times as long, up to this limit.
  static constexpr unsigned kOverlappingRoundsMax = 1024;

  bool gathers() const { return overlapping_left_ == 0; }
  /// Rounds that are committed together count as one. `missed`: the commands that have waited for
  /// this commit; none if a later round has begun without it.
  void on_committed(std::size_t commands, std::size_t missed);

 private:
  struct Period {
    unsigned rounds = 0;
    std::size_t commands = 0;
    std::size_t missed = 0;
  };

  Period period_;
  unsigned overlapping_left_ = 0;
  unsigned overlapping_next_ = kPeriodRounds;
};

}  // namespace proa::driver
