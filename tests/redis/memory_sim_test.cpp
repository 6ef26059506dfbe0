// Goal: the data keeps the memory limit through whichever server it comes.

#include <deque>

#include "tests/redis/redis_cluster_test.hpp"

namespace proa::redis {
namespace {

using namespace std::chrono_literals;

// A follower has the reply to a write before it has applied the write.
TEST_F(RedisCluster, AWriteAtAFollowerFindsTheMemoryThatTheOneBeforeHasFreed) {
  using Pipeline = std::vector<SimClient::Arguments>;
  const std::string value(10'000, 'v');
  for (const Pipeline& freeing : {Pipeline{{"DEL", "large"}}, Pipeline{{"FLUSHALL"}},
                                  Pipeline{{"DEL", "k"}, {"DEL", "large"}}}) {
    EXPECT_EQ(ask(follower(), {"SETRANGE", "large", "1040000", "x"})->text, "1040001");
    ASSERT_TRUE(cluster.run_for(1s));
    EXPECT_THAT(ask(follower(), {"SET", "k", value})->text, ::testing::StartsWith("OOM"));
    client.ask_all(cluster.client_address(follower()), freeing, 20s,
                   [](const std::optional<ClientReply>& reply) { EXPECT_TRUE(reply); });
    while (client.busy() && cluster.step()) {
    }
    EXPECT_EQ(ask(follower(), {"SET", "k", value}), kOk);
    EXPECT_EQ(ask(follower(), {"DEL", "k"})->text, "1");
  }
}

TEST_F(RedisCluster, ShortCommandsThroughAllServersAtOnceKeepTheMemoryLimit) {
  std::deque<SimClient> workers;
  int stored = 0;
  for (std::size_t worker = 0; worker < 12; ++worker) {
    const std::string name = "worker" + std::to_string(worker);
    workers.emplace_back(cluster.scheduler(), cluster.streams(), name, worker)
        .ask(cluster.client_address(worker % 3), {"SETRANGE", name, "300000", "x"}, 20s,
             [&](const std::optional<ClientReply>& reply) {
               if (!reply.value().text.starts_with("OOM")) ++stored;
             });
  }
  ASSERT_TRUE(cluster.run_for(1s));
  EXPECT_EQ(stored, 3);
}

TEST_F(RedisCluster, AFollowerThatLagsKeepsTheMemoryLimit) {
  cluster.set_lane_slow(follower(), Lane::fsm, 300ms);
  const std::string value(64 << 10, 'v');
  int stored = 0;
  while (stored < 100 && ask(follower(), {"SET", std::to_string(stored), value}) == kOk)
    ++stored;
  EXPECT_THAT(stored, ::testing::AnyOf(15, 16));
}

TEST_F(RedisCluster, AFollowerThatLagsFarDelaysNoWrite) {
  cluster.set_lane_slow(follower(), Lane::fsm, 8s);
  const std::string value(16 << 10, 'v');
  int delayed = 0;
  for (int write = 0; write < 80; ++write) {
    const Instant began = cluster.scheduler().now();
    ASSERT_EQ(ask(follower(), {"SET", "k", value}), kOk);
    if (cluster.scheduler().now() - began > 500ms) ++delayed;
  }
  EXPECT_EQ(delayed, 0);
}

}  // namespace
}  // namespace proa::redis
