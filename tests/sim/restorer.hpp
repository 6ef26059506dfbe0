#pragma once

#include <optional>

#include "proa/testing/faults/nemesis.hpp"
#include "tests/sim/oracle.hpp"

namespace proa::sim {

struct RestorerOptions {
  bool works = true;
  Duration pause_max = std::chrono::seconds{40};  ///< between two restores
  std::size_t ballast_bytes = 0;                  ///< filler that the state machines expect
};

struct RestorerCounters {
  std::uint64_t restored = 0;  ///< successfully
  std::uint64_t refused = 0;
  std::uint64_t outcome_unknown = 0;
};

/// A user who sometimes replaces the state of the whole cluster. From the moment when a leader has
/// made the new state durable until a majority has it, the nemesis is suspended: a crash of the
/// leader would leave servers with different states, which is a documented limit of restores.
/// Threads: one.
class Restorer final : public testing::FaultInjector {
 public:
  Restorer(testing::SimCluster& cluster, Oracle& oracle, testing::Nemesis& nemesis,
           RestorerOptions options, testing::Choices& choices)
      : cluster_(cluster),
        oracle_(oracle),
        nemesis_(nemesis),
        options_(options),
        random_(choices) {}

  void start() override;
  void stop() override { stopped_ = true; }
  void suspend_until(Instant /*until*/) override {}
  void server_crashed(std::size_t server) override;
  std::size_t open_futures() const override { return at_ ? 1 : 0; }
  std::string describe_open_futures() const override { return at_ ? "\n  restore" : ""; }
  /// Called before a leader makes a restored state durable. False refuses it.
  bool may_take_effect(std::size_t server, LogIndex last);
  const RestorerCounters& counters() const { return counters_; }

 private:
  void order_later();
  void order();
  void restore(std::size_t at);
  void ended(const Appended& state, const Result<void>& result);
  bool majority_can_follow(std::size_t leader) const;

  testing::SimCluster& cluster_;
  Oracle& oracle_;
  testing::Nemesis& nemesis_;
  RestorerOptions options_;
  testing::Choices& random_;
  std::optional<std::size_t> at_;  ///< server with an open restore
  RestorerCounters counters_;
  bool stopped_ = false;
};

}  // namespace proa::sim
