#pragma once

#include <functional>
#include <optional>

#include "proa/testing/faults/periodic_injector.hpp"
#include "proa/testing/harness/clients.hpp"

namespace proa::sim {

/// A user who sometimes ends a server with Raft::shutdown, one at a time, and then starts it again.
/// The shutdown must complete, and only after the earlier calls of clients. Threads: one.
class Restarter final : public testing::PeriodicInjector {
 public:
  /// `may_begin`: asked before each shutdown.
  Restarter(testing::SimCluster& cluster, const testing::Clients& clients,
            std::function<bool()> may_begin, testing::Choices choices);

  std::size_t open_futures() const override;
  std::string describe_open_futures() const override;
  std::uint64_t restarts() const { return restarts_; }

 private:
  struct Leaving {
    std::size_t server = 0;
    std::uint64_t process = 0;
  };
  void inject(std::size_t fault, bool enabled) override;
  void restart(Leaving left);

  const testing::Clients& clients_;
  std::function<bool()> may_begin_;
  std::optional<Leaving> leaving_;
  std::uint64_t restarts_ = 0;
};

}  // namespace proa::sim
