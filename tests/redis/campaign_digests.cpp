#include "tests/redis/campaign_digests.hpp"

#include <memory>
#include <utility>

#include "proa/base/random.hpp"
#include "proa/testing/check/memory_snapshot.hpp"

namespace proa::redis {
namespace {

constexpr std::uint64_t kDigestEvery = 48;

class DigestedFsm final : public Fsm {
 public:
  DigestedFsm(std::shared_ptr<Fsm> inner, CampaignDigests& digests, std::size_t server)
      : inner_(std::move(inner)), digests_(digests), server_(server), random_(server) {}

  void apply(std::span<const Committed> batch, Responses& responses) override {
    inner_->apply(batch, responses);
    const LogIndex last = batch.back().index;
    if (task_ && last >= due_)
      digests_.note(server_, taken_at_, std::exchange(task_, {})().value());
    if (last.value % kDigestEvery != 0) return;
    task_ = inner_->digest();
    taken_at_ = last;
    due_ = last + random_.below(kDigestEvery);
  }
  Result<std::unique_ptr<Snapshot>> snapshot() override { return inner_->snapshot(); }
  using Fsm::restore;
  Result<void> restore(ByteSource& source) override { return inner_->restore(source); }
  bool restore_detects_damage() const override { return inner_->restore_detects_damage(); }
  DigestTask digest() override { return inner_->digest(); }
  bool needs_draft(ByteView command) const override { return inner_->needs_draft(command); }
  void draft(std::span<const Committed> round, Drafts& drafts) override {
    inner_->draft(round, drafts);
  }

 private:
  std::shared_ptr<Fsm> inner_;
  CampaignDigests& digests_;
  std::size_t server_;
  Random random_;
  DigestTask task_ = {};
  LogIndex taken_at_ = {};
  LogIndex due_ = {};
};

}  // namespace

void CampaignDigests::watch(testing::SimClusterOptions& options) {
  options.make_fsm = [this, make = std::move(options.make_fsm)](std::size_t server) {
    return std::make_shared<DigestedFsm>(make(server), *this, server);
  };
}

void CampaignDigests::note(std::size_t server, LogIndex index, std::uint64_t digest) {
  const auto [known, is_new] = digests_.try_emplace(index, digest);
  if (is_new) return;
  ++compared_;
  if (known->second == digest || violation_) return;
  violation_ = "replicas differ: the digest of s" + std::to_string(server + 1) + " at " +
               to_string(index) + " is not that of an earlier process";
}

std::optional<std::string> difference_of_servers(testing::SimCluster& cluster) {
  const auto applied = [&](std::size_t at) { return cluster.raft(at)->status().applied_index; };
  const auto digest = [&](std::size_t at) { return cluster.fsm(at)->digest()().value(); };
  const std::optional<std::string> first = testing::snapshot_of(*cluster.fsm(0));
  for (std::size_t server = 1; server < cluster.size(); ++server) {
    const std::string who = "s" + std::to_string(server + 1);
    if (applied(server) != applied(0)) {
      return "without faults and load, " + who + " has applied " + to_string(applied(server)) +
             ", s1 " + to_string(applied(0));
    }
    if (digest(server) != digest(0))
      return "replicas differ: the digest of " + who + " at the end is not that of s1";
    if (first && testing::snapshot_of(*cluster.fsm(server)) == first) continue;
    return "replicas differ: the snapshot of " + who +
           " at the end holds other bytes than that of s1";
  }
  return std::nullopt;
}

}  // namespace proa::redis
