#pragma once

#include <optional>
#include <string>

#include "proa/testing/faults/open_calls.hpp"
#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::sim {

/// Calls Raft::verify_state at drawn times, and makes the state of one server wrong again and
/// again. Only digests show that (AppendFsm::go_wrong). Threads: one.
class StateFaults final : public testing::PeriodicInjector {
 public:
  /// Without a `victim` all states stay right.
  StateFaults(testing::SimCluster& cluster, std::optional<std::size_t> victim,
              testing::Choices choices);

  void server_crashed(std::size_t server) override { open_.server_crashed(server); }
  /// One more while a member has a wrong state and a majority of the voters could tell it.
  std::size_t open_futures() const override { return open_.count() + (is_owed_a_state() ? 1 : 0); }
  std::string describe_open_futures() const override;

 private:
  void inject(std::size_t fault, bool enabled) override;
  bool is_owed_a_state() const;

  std::optional<std::size_t> victim_;
  testing::OpenCalls open_;
};

}  // namespace proa::sim
