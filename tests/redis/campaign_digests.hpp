#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::redis {

/// Compares the digests of servers that have applied the same entry, at one index of some dozens. A
/// server computes its digest some entries later, so that writes meet shared data. Threads: one.
class CampaignDigests {
 public:
  /// Wraps the state machines of `options`. This object must outlive the cluster.
  void watch(testing::SimClusterOptions& options);
  void note(std::size_t server, LogIndex index, std::uint64_t digest);

  std::uint64_t compared() const { return compared_; }
  const std::optional<std::string>& violation() const { return violation_; }

 private:
  std::map<LogIndex, std::uint64_t> digests_ = {};
  std::uint64_t compared_ = 0;
  std::optional<std::string> violation_ = {};
};

/// All servers must run, without faults and load. Compares their indexes, digests and snapshots.
std::optional<std::string> difference_of_servers(testing::SimCluster& cluster);

}  // namespace proa::redis
