#include "tests/redis/campaign_stage.hpp"

#include <memory>
#include <utility>

#include "tests/redis/campaign_faults.hpp"

namespace proa::redis {
namespace {
constexpr std::uint32_t kStageTag = 0x7000004;
}  // namespace

CampaignStage::CampaignStage(testing::SimCluster& its_cluster, CampaignTally& its_tally)
    : cluster(its_cluster),
      tally(its_tally),
      random(cluster.options().seed + kStageTag),
      scripted(cluster.options().seed - kStageTag),
      inspector_(new_client("inspector")) {}

SimClient& CampaignStage::new_client(const std::string& name) {
  return clients_.emplace_back(cluster.scheduler(), cluster.streams(),
                               name + std::to_string(clients_.size()), random.next());
}

void CampaignStage::within(Duration most, Fn<void()> task) {
  cluster.scheduler().after(draw_time(random, most), kStageTag, std::move(task));
}

void CampaignStage::send(SimClient& client, std::size_t server,
                         const std::vector<kv::Words>& pipeline, SimClient::Done done,
                         Duration patience) {
  std::vector<SimClient::Arguments> requests;
  requests.reserve(pipeline.size());
  for (const kv::Words& words : pipeline)
    requests.emplace_back(words.begin(), words.end());
  client.ask_all(cluster.client_address(server), requests, patience, std::move(done));
}

MaybeReply CampaignStage::ask(std::size_t server, const kv::Words& request) {
  const auto answer = std::make_shared<MaybeReply>();
  send(inspector_, server, {request}, [answer](MaybeReply reply) { *answer = std::move(reply); });
  while (inspector_.busy()) {
    if (!cluster.step()) return std::nullopt;
  }
  if (*answer && (*answer)->type != resp::ReplyType::error) return *answer;
  violated("without faults, server s" + std::to_string(server + 1) + " does not serve " +
           request.front() + ": " + (*answer ? (*answer)->text : "no answer"));
  return std::nullopt;
}

bool CampaignStage::violated(std::string what) {
  cluster.invariants().violated(std::move(what));
  return false;
}

}  // namespace proa::redis
