#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::testing {

enum class ClockTrouble : std::uint8_t {
  none,         ///< must be the first: 0 is the mildest choice on a tape
  late_timers,  ///< for a while, the timers of a process run late
  wall_step,    ///< a wall clock is set forwards or back
};
inline constexpr std::size_t kClockTroubles = 3;
const char* name_of(ClockTrouble trouble);

struct ClockFaultOptions {
  std::array<std::uint64_t, kClockTroubles> weights = {};  ///< by ClockTrouble; 0: never
  Duration pause_max = std::chrono::seconds{5};            ///< between two faults
  /// Only the wall clock of the first server is set, and all others must be exact.
  bool only_first_is_wrong = false;
};

/// Each kind of fault is on in about a third of all seeds.
ClockFaultOptions draw_clock_faults(Choices& random);

/// Rates and times of the clocks of `machines` machines. In about half of all seeds the result is
/// empty, and the clocks are exact.
std::vector<SimClock> draw_clocks(Choices& random, std::size_t machines);

struct ClockFaultCounters {
  std::array<std::uint64_t, kClockTroubles> made = {};  ///< by ClockTrouble
};

/// Delays timers and sets wall clocks at drawn times. Threads: one.
class ClockFaults final : public PeriodicInjector {
 public:
  ClockFaults(SimCluster& cluster, const ClockFaultOptions& options, Choices choices);

  const ClockFaultCounters& counters() const { return counters_; }

 private:
  void inject(std::size_t fault, bool enabled) override;
  void delay_timers(std::size_t server);
  void step_wall_clock(std::size_t server);
  void heal() override;

  bool only_first_is_wrong_;
  ClockFaultCounters counters_;
};

}  // namespace proa::testing
