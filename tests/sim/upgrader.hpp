#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::sim {

/// An operator who restarts one server after the other with a newer version, whose Config::level is
/// higher, and sometimes with an older one. Threads: one.
class Upgrader final : public testing::PeriodicInjector {
 public:
  Upgrader(testing::SimCluster& cluster, std::function<bool()> may_restart,
           testing::Choices choices);

  /// Of the server's next process.
  std::uint64_t level_of(std::size_t server) const { return levels_[server]; }
  /// Whether the server has stopped because it is too old for its cluster. It is upgraded then.
  bool upgrade_if_too_old(std::size_t server, const Error& why);
  /// 1 until the cluster has the level that all its members can do.
  std::size_t open_futures() const override;
  std::string describe_open_futures() const override;

 private:
  void inject(std::size_t fault, bool enabled) override;

  std::function<bool()> may_restart_;
  std::vector<std::uint64_t> levels_;  ///< by server
};

}  // namespace proa::sim
