#pragma once

#include "proa/testing/faults/blocked_work.hpp"
#include "proa/testing/faults/clocks.hpp"
#include "proa/testing/faults/load_faults.hpp"
#include "proa/testing/faults/network_faults.hpp"
#include "proa/testing/faults/operator.hpp"
#include "proa/testing/faults/preset.hpp"
#include "proa/testing/faults/stray_connections.hpp"
#include "proa/testing/faults/untimely_calls.hpp"
#include "proa/testing/faults/wiped_servers.hpp"
#include "proa/testing/faults/wrong_addresses.hpp"

namespace proa::testing {

/// What a seed decides about the fault injectors that run beside the nemesis.
struct FaultOptions {
  NetworkFaultOptions network = {};
  ClockFaultOptions clocks = {};
  UntimelyCallOptions meddling = {};
  LoadFaultOptions load = {};
  OperatorOptions second_orders = {.works = false};
  StrayOptions strays = {};
  WrongAddressOptions addresses = {};
  WipeOptions wipes = {};
  BlockedWorkOptions blocked = {};
};

FaultOptions draw_faults(Choices& random);

/// Turns off the faults that do not belong to the preset.
void restrict_to(Preset preset, FaultOptions& faults);

struct FaultCounters {
  NetworkFaultCounters network = {};
  ClockFaultCounters clocks = {};
  UntimelyCallCounters meddling = {};
  LoadFaultCounters load = {};
  OperatorCounters second_orders = {};
  std::uint64_t strays = 0;
  WrongAddressCounters addresses = {};
  WipeCounters wipes = {};
  BlockedWorkCounters blocked = {};
};

/// All fault injectors beside the nemesis, as one. Threads: one.
class FaultInjectors final : public FaultInjector {
 public:
  /// Draws nothing from `choices` itself, so the caller's next draws stay the same.
  FaultInjectors(SimCluster& cluster, const FaultOptions& options, LoadFaults::Work work,
                 const Choices& choices);

  void start() override;
  void stop() override;
  void suspend_until(Instant until) override;
  void server_installs(std::size_t server) override;
  void server_crashed(std::size_t server) override;
  std::size_t open_futures() const override;
  std::string describe_open_futures() const override;
  FaultCounters counters() const;

 private:
  NetworkFaults network_;
  ClockFaults clocks_;
  UntimelyCalls untimely_calls_;
  LoadFaults load_;
  StrayConnections strays_;
  WrongAddresses addresses_;
  WipedServers wipes_;
  BlockedWorkFaults blocked_;
  Operator second_operator_;  ///< does not know the orders of the first one
  std::vector<FaultInjector*> all_;
};

}  // namespace proa::testing
