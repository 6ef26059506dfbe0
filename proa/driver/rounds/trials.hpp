#pragma once

#include <cstddef>

#include "proa/base/time.hpp"

namespace proa::driver {

/// Finds out whether a leader commits more with a technique than without it. That depends on the
/// machines and the callers, so the leader measures both ways, in periods of several rounds. It
/// keeps the better way, and gives the other one a trial less and less often. Threads: the loop.
class Trials {
 public:
  struct Options {
    bool begins_on = false;
    /// The other way gets one period after at most so many of the better one.
    unsigned periods_per_trial_max = 1;
    /// Once the technique has won, any gain keeps it. Otherwise chance often ends a small gain.
    bool stays_with_any_gain = false;
  };
  struct Round {
    Instant began = {};
    std::size_t commands = 0;
  };
  explicit Trials(Options options);

  /// Whether this period uses the technique.
  bool is_on() const { return is_on_; }
  unsigned rounds() const { return period_.rounds; }             ///< of this period
  std::size_t commands() const { return period_.all.commands; }  ///< the same
  void on_committed(const Round& round, Instant now);

  /// Ends the period, which must have two rounds, and chooses the way of the next one.
  void compare();
  /// Begins a period without the technique. The rounds since the last comparison do not count.
  void turn_off();

 private:
  struct Work {
    std::size_t commands = 0;
    Duration took = {};  ///< without the times in which the callers were idle
  };
  struct Period {
    unsigned rounds = 0;
    Work all = {};
    Work longest = {};  ///< of one round
  };

  unsigned periods_per_trial_max_;
  bool stays_with_any_gain_;
  bool is_on_;
  bool on_is_better_;
  Period period_;
  Instant committed_at_ = {};
  Duration with_ = Duration::max();     ///< for a command, in the last period of that way
  Duration without_ = Duration::max();  ///< the same
  unsigned periods_per_trial_ = 1;
  unsigned periods_until_trial_ = 0;
};

}  // namespace proa::driver
