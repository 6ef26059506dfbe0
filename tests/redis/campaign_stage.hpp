#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "kv/commands/test_support.hpp"
#include "proa/testing/harness/sim_cluster.hpp"
#include "tests/redis/redis_campaign.hpp"
#include "tests/redis/scripted_requests.hpp"
#include "tests/redis/sim_client.hpp"

namespace proa::redis {

using MaybeReply = std::optional<resp::ClientReply>;

constexpr Duration kPatience = std::chrono::seconds{12};  ///< time that a client waits for a reply

/// What CampaignCommands, CampaignJobs, CampaignMessages and CampaignScripts share. Threads: one.
class CampaignStage {
 public:
  CampaignStage(testing::SimCluster& its_cluster, CampaignTally& its_tally);

  Instant now() const { return cluster.scheduler().now(); }
  std::size_t any_server() { return random.below(cluster.size()); }
  SimClient& new_client(const std::string& name);
  void within(Duration most, Fn<void()> task);  ///< runs it at a drawn time
  void send(SimClient& client, std::size_t server, const std::vector<kv::Words>& pipeline,
            SimClient::Done done, Duration patience = kPatience);
  /// Runs the cluster until the reply is there. Only without faults: anything else is a violation.
  MaybeReply ask(std::size_t server, const kv::Words& request);
  bool violated(std::string what);  ///< returns false

  testing::SimCluster& cluster;
  CampaignTally& tally;
  Random random;
  ScriptedRequests scripted;
  bool is_over = false;  ///< the faults have ended, and the load ends

 private:
  std::deque<SimClient> clients_ = {};
  SimClient& inspector_;
};

}  // namespace proa::redis
