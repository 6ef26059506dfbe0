#pragma once

#include <string>
#include <vector>

#include "tests/kv/random_commands.hpp"
#include "tests/redis/campaign_stage.hpp"

namespace proa::redis {

/// Clients that send random commands of every type, and give keys and fields short deadlines. They
/// take nothing from database 0. CampaignDigests checks the effects. Threads: one.
class CampaignCommands {
 public:
  explicit CampaignCommands(CampaignStage& stage);  ///< the servers must run

  void start();

 private:
  using Pipeline = std::vector<kv::Words>;

  void send_later(SimClient& client);
  Pipeline draw_pipeline();
  void add_command(kv::Group group, Pipeline& pipeline);
  void add_use_of_time(kv::Group group, const std::string& key, Pipeline& pipeline);
  std::string draw_database();

  CampaignStage& stage_;
  kv::RandomCommands commands_;
  kv::Group large_;  ///< the one type whose collections become trees; more would slow a seed down
};

}  // namespace proa::redis
