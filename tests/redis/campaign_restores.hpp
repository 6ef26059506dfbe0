#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proa/testing/harness/sim_cluster.hpp"
#include "tests/redis/campaign_faults.hpp"
#include "tests/redis/client_history.hpp"

namespace proa::redis {

/// Restores backups at drawn times, and interrupts some of them. Each backup gives all keys a
/// number that is larger than any before. For the judge, a restore writes each key. Threads: one.
class CampaignRestores {
 public:
  CampaignRestores(testing::SimCluster& cluster, Random& random, CampaignFaults& faults,
                   std::vector<std::string> keys);

  void start();
  void stop() { is_stopped_ = true; }
  /// Restores another backup, if a server leads.
  void restore();
  /// Whether the leader refused the last one as busy.
  bool is_stuck() const { return last_busy_ == last_ && last_ > 0; }
  bool is_last_acknowledged() const;
  /// Whether a restore may have taken effect since then.
  bool may_have_run_since(Instant since) const;
  void report(ClientHistory& history, CampaignTally& tally) const;

 private:
  struct Restore {
    Instant called = {};
    std::optional<Instant> answered = {};
  };
  void restore_later();

  testing::SimCluster& cluster_;
  Random& random_;
  CampaignFaults& faults_;
  std::vector<std::string> keys_;
  std::map<std::uint64_t, Restore> restores_ = {};  ///< by number; without refused ones
  std::uint64_t last_ = 0;
  std::uint64_t last_busy_ = 0;
  bool is_stopped_ = false;
};

}  // namespace proa::redis
