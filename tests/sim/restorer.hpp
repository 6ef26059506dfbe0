#pragma once

#include <optional>

#include "proa/testing/faults/nemesis.hpp"
#include "tests/sim/oracle.hpp"

namespace proa::sim {

/// Of the server's AppendFsm. Nothing: the server is down.
std::optional<Appended> state_of(const testing::SimCluster& cluster, std::size_t server);

struct RestorerOptions {
  bool works = true;
  Duration pause_max = std::chrono::seconds{40};  ///< between two restores
  std::size_t ballast_bytes = 0;                  ///< filler that the state machines expect
  bool are_interrupted = false;                   ///< faults go on during restores, and aim at them
};

struct RestorerCounters {
  std::uint64_t restored = 0;  ///< successfully
  std::uint64_t refused = 0;
  std::uint64_t outcome_unknown = 0;
  std::uint64_t interrupted = 0;  ///< stored by a leader, and not acknowledged
  std::uint64_t repeated = 0;     ///< successfully, after the end of all faults
  std::uint64_t stuck = 0;        ///< runs in which no majority shared a state at the end
};

/// A user who sometimes replaces the state of the whole cluster. From the moment when a leader has
/// made the new state durable until a majority has it, the nemesis is suspended: a crash of the
/// leader would leave servers with different states. With RestorerOptions::are_interrupted that
/// happens, and the user repeats the restore when all faults have ended, as the manual says.
/// Threads: one.
class Restorer final : public testing::FaultInjector {
 public:
  Restorer(testing::SimCluster& cluster, Oracle& oracle, testing::Nemesis& nemesis,
           RestorerOptions options, testing::Choices& choices)
      : cluster_(cluster),
        oracle_(oracle),
        nemesis_(nemesis),
        options_(options),
        random_(choices),
        interruptions_(choices.apart("interruptions")) {}

  void start() override;
  void stop() override;
  void suspend_until(Instant /*until*/) override {}
  void server_crashed(std::size_t server) override;
  std::size_t open_futures() const override { return open_ || must_repeat_ ? 1 : 0; }
  std::string describe_open_futures() const override {
    return open_futures() > 0 ? "\n  restore" : "";
  }
  /// Called before a leader makes a restored state durable. False refuses it.
  bool may_take_effect(std::size_t server, LogIndex last);
  const RestorerCounters& counters() const { return counters_; }

 private:
  struct Open {
    std::size_t server = 0;
    Appended state = {};
    bool is_repetition = false;
  };

  void order_later();
  void order();
  void restore(std::size_t at);
  void ended(const Open& call, const Result<void>& result);
  bool majority_can_follow(std::size_t leader) const;
  void interrupt(std::size_t leader);
  void cut_off(std::size_t leader);
  void repeat_after(Duration pause, Term led);
  bool has_heard_from_all(std::size_t leader) const;
  bool is_stuck(std::size_t leader) const;

  testing::SimCluster& cluster_;
  Oracle& oracle_;
  testing::Nemesis& nemesis_;
  RestorerOptions options_;
  testing::Choices& random_;
  testing::Choices interruptions_;
  std::optional<Open> open_;
  RestorerCounters counters_;
  bool stopped_ = false;
  bool must_repeat_ = false;
};

}  // namespace proa::sim
