#pragma once

#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::sim {

/// A user who sometimes gives one running server other settings with Raft::reload, so that the
/// servers differ. They stay until the process ends. Threads: one.
class Reloader final : public testing::PeriodicInjector {
 public:
  /// `at_start`: the settings with which every process starts.
  Reloader(testing::SimCluster& cluster, const Config& at_start, testing::Choices choices);

  std::uint64_t reloads() const { return reloads_; }

 private:
  void inject(std::size_t fault, bool enabled) override;
  ReloadableConfig draw_settings();

  ReloadableConfig at_start_;
  Duration timeout_min_;
  std::uint64_t reloads_ = 0;
};

}  // namespace proa::sim
