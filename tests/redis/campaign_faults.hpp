#pragma once

#include <cstddef>
#include <vector>

#include "proa/testing/faults/disk_damage.hpp"
#include "proa/testing/harness/sim_cluster.hpp"
#include "tests/redis/redis_campaign.hpp"
#include "tests/redis/wall_clocks.hpp"

namespace proa::redis {

/// A time from 0 to `most`.
Duration draw_time(Random& random, Duration most);
/// How far a wall clock is ahead of simulated time. It may be negative.
Duration draw_clock(Random& random);

/// Makes the faults of the campaign at drawn times, and counts them. Threads: one.
class CampaignFaults {
 public:
  CampaignFaults(testing::SimCluster& cluster, Random& random, CampaignTally& tally);

  void start();
  void stop();  ///< makes no more; those that have begun go on
  void hit(
      std::size_t victim);  ///< with a crash, a pause or cut links, perhaps with another server
  const WallClocks& clocks() const { return clocks_; }

 private:
  using Group = std::vector<std::size_t>;

  Instant now() const { return cluster_.scheduler().now(); }
  void inject_later();
  void inject();
  Group minority_with(std::size_t server);
  void transfer(std::size_t server);
  void change_vote(std::size_t server);
  void crash(const Group& victims);
  void pause(const Group& victims);
  void cut_off(const Group& victims);
  void set_clock_later();

  testing::SimCluster& cluster_;
  Random& random_;
  CampaignTally& tally_;
  WallClocks clocks_;
  testing::DiskDamage damage_;
  Instant cut_until_ = {};  ///< the end of a long cut
  bool is_stopped_ = false;
};

}  // namespace proa::redis
