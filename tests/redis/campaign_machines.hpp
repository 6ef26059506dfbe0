#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "proa/testing/harness/sim_cluster.hpp"
#include "tests/redis/redis_campaign.hpp"
#include "tests/redis/sim_service.hpp"

namespace proa::redis {

/// Makes disks slow, hung, full or failing, and state machines slow. Stops servers as `proa serve`
/// does after SIGTERM or an error, and starts them again. Threads: one.
class CampaignMachines {
 public:
  CampaignMachines(testing::SimCluster& cluster, Random& random, CampaignTally& tally,
                   std::shared_ptr<const RedisServers> redis);

  void start();
  void stop();  ///< makes no more faults, and repairs the disks
  /// Whether a stop of this process is the only cause for a connection to it that has just ended.
  /// The process has then answered all requests that it took.
  bool has_closed(std::size_t server, std::uint64_t process) const;

 private:
  /// Of the latest process that was stopped.
  struct Stop {
    std::uint64_t process = 0;
    bool has_answered = false;  ///< all of its clients
    bool ends_raft = false;
  };

  Instant now() const { return cluster_.scheduler().now(); }
  void inject_later();
  void inject(std::size_t server);
  void slow_down(std::size_t server);
  void fill_disk(std::size_t server);
  void begin_stop(std::size_t server);
  void stop_raft(std::size_t server);
  void restart(std::size_t server);
  void start_later(std::size_t server);
  void while_it_runs(std::size_t server, Duration after, Fn<void()> task);

  testing::SimCluster& cluster_;
  Random& random_;
  CampaignTally& tally_;
  std::shared_ptr<const RedisServers> redis_;
  std::vector<Stop> stops_;            ///< by server
  std::vector<std::uint64_t> failed_;  ///< by server: the latest process whose disk has failed
  bool is_stopped_ = false;
};

}  // namespace proa::redis
