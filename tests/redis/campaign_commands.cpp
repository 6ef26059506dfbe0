#include "tests/redis/campaign_commands.hpp"

#include <array>
#include <string>
#include <utility>

#include "kv/commands/command_table.hpp"

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using kv::Group;

constexpr std::size_t kCommandClients = 2;
constexpr std::size_t kCommandsPerPipeline = 12;
constexpr Duration kPipelinePauseMax = 900ms;
constexpr Duration kPipelinePatience = 1s;
constexpr std::uint64_t kDeadlineMax = 2000;  // milliseconds
constexpr std::array kGroupsWithTrees = {Group::list, Group::set, Group::sorted_set, Group::hash};

}  // namespace

CampaignCommands::CampaignCommands(CampaignStage& stage)
    : stage_(stage),
      commands_(stage.random.next(), kv::unix_time(stage.cluster.runtime(0)->wall_clock())),
      large_(kGroupsWithTrees[stage.random.below(kGroupsWithTrees.size())]) {}

void CampaignCommands::start() {
  for (std::size_t client = 0; client < kCommandClients; ++client)
    send_later(stage_.new_client("random"));
}

void CampaignCommands::send_later(SimClient& client) {
  stage_.within(kPipelinePauseMax, [this, &client] {
    if (stage_.is_over) return;
    const std::size_t server = stage_.any_server();
    stage_.send(
        client, server, draw_pipeline(),
        [this, &client](const MaybeReply& reply) {
          if (reply && reply->type != resp::ReplyType::error) ++stage_.tally.random_commands;
          if (!client.busy()) send_later(client);
        },
        kPipelinePatience);
  });
}

CampaignCommands::Pipeline CampaignCommands::draw_pipeline() {
  Random& random = stage_.random;
  const auto any = static_cast<Group>(random.below(std::to_underlying(Group::geo) + 1));
  const Group group = random.percent(25) ? large_ : any;
  Pipeline pipeline{{"SELECT", draw_database()}};
  if (group == large_ && random.percent(15)) pipeline.push_back(commands_.filling(group));
  while (pipeline.size() < kCommandsPerPipeline)
    add_command(group, pipeline);
  return pipeline;
}

void CampaignCommands::add_command(Group group, Pipeline& pipeline) {
  kv::Words words = commands_.next(group);
  const SimClient::Arguments args{words.begin(), words.end()};
  const kv::Command* const row = kv::store_commands().find(args);
  if (row == nullptr || row->name == "flushall") return;
  if (row->name == "swapdb") return pipeline.push_back({"SWAPDB", "2", draw_database()});
  const bool could_block = row->has(kv::kBlocking);
  if (could_block) pipeline.push_back({"MULTI"});
  pipeline.push_back(stage_.scripted.command(words));
  if (could_block) pipeline.push_back({"EXEC"});
  if (words.size() > 1 && stage_.random.percent(8)) add_use_of_time(group, words[1], pipeline);
}

/// RandomCommands makes none whose effect depends on the moment.
void CampaignCommands::add_use_of_time(Group group, const std::string& key, Pipeline& pipeline) {
  const std::string time = std::to_string(stage_.random.between(1, kDeadlineMax));
  if (stage_.random.percent(25)) return pipeline.push_back({"PEXPIRE", key, time});
  if (group == Group::hash) {
    pipeline.push_back({"HSETEX", key, "PX", time, "FIELDS", "2", "a", "1", time, "2"});
  } else if (group == Group::stream) {
    pipeline.push_back({"XADD", "timed", "MAXLEN", "~", "5", "*", "a", "1"});
    pipeline.push_back({"XAUTOCLAIM", key, "g", "h", time, "0"});
  } else if (group == Group::string) {
    pipeline.push_back({"GETEX", key, "PX", time});
  }
}

std::string CampaignCommands::draw_database() {
  if (stage_.random.percent(70)) return "1";
  return stage_.random.percent(50) ? "2" : "15";
}

}  // namespace proa::redis
