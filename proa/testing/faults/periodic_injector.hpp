#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "proa/testing/faults/fault_injector.hpp"
#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {

/// Which faults an injector makes, and how often.
struct InjectionSchedule {
  std::span<const std::uint64_t> weights = {};  ///< by fault, of which 0 is none; weight 0: never
  Duration pause_max = {};                      ///< between two faults
  std::uint32_t tag = 0;                        ///< of its events in the trace hash
};

/// Draws the weights of the faults: in `on_percent` of all seeds any are on, then each one in
/// `in_percent`.
void draw_weights(Choices& random, std::span<std::uint64_t> weights, std::uint64_t on_percent,
                  std::uint64_t in_percent);

/// A fault injector that makes one fault after each drawn pause. Without any weight it never
/// starts. Threads: one.
class PeriodicInjector : public FaultInjector {
 public:
  void start() final;
  void stop() final;
  void suspend_until(Instant until) final;

 protected:
  PeriodicInjector(SimCluster& cluster, const InjectionSchedule& schedule, Choices choices);

  /// Makes the fault with this number, if `enabled`. An injector that draws anything before it
  /// makes the fault draws it in either case, so that a suspension changes no later draw.
  virtual void inject(std::size_t fault, bool enabled) = 0;
  virtual void heal() {}  ///< undoes its faults
  /// Writes the fault to the tape and the trace, before it is made.
  void announce(std::size_t server, const char* fault);
  bool is_suspended() const { return stopped_ || cluster_.scheduler().now() < suspended_until_; }
  std::size_t any_server() { return random_.below(cluster_.size()); }

  SimCluster& cluster_;
  Choices random_;

 private:
  void inject_later();
  void inject_one();

  std::vector<std::uint64_t> weights_;
  Duration pause_max_;
  std::uint32_t tag_;
  Instant suspended_until_ = {};
  bool stopped_ = false;
};

}  // namespace proa::testing
