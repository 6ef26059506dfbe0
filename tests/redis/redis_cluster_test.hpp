#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "tests/redis/sim_client.hpp"
#include "tests/redis/sim_service.hpp"

// Three simulated servers with a memory limit of 1 MiB, and a Redis client.

namespace proa::redis {

using resp::ClientReply;
using resp::ReplyType;
using testing::Crash;
using testing::SimCluster;

inline const ClientReply kOk{.type = ReplyType::simple, .text = "OK"};
inline ClientReply bulk(std::string text) {
  return {.type = ReplyType::bulk, .text = std::move(text)};
}

inline testing::SimClusterOptions options(std::uint64_t seed) {
  testing::SimClusterOptions options{.seed = seed, .servers = 3, .wire = testing::Wire::bytes};
  options.config.heartbeat_timeout = options.config.election_timeout =
      std::chrono::milliseconds{200};
  options.config.leader_lease_timeout = std::chrono::milliseconds{100};
  add_redis_service(options, /*memory_max=*/1 << 20);
  return options;
}

class RedisCluster : public ::testing::Test {
 public:
  void SetUp() override {
    cluster.bootstrap_and_start();
    ASSERT_TRUE(cluster.run_for(std::chrono::seconds{2}));
    ASSERT_TRUE(cluster.leader());
  }

  std::size_t leader() const { return cluster.leader().value(); }
  std::size_t follower() const { return (leader() + 1) % cluster.size(); }
  std::size_t other_follower() const { return (leader() + 2) % cluster.size(); }

  std::optional<ClientReply> ask(std::size_t server, std::vector<std::string_view> arguments) {
    std::optional<ClientReply> answer;
    bool done = false;
    client.ask(cluster.client_address(server), arguments, std::chrono::seconds{20},
               [&](std::optional<ClientReply> reply) {
                 answer = std::move(reply);
                 done = true;
               });
    while (!done && cluster.step()) {
    }
    return answer;
  }

  OpenSnapshot take_backup() {
    Raft& raft = *cluster.raft(leader());
    OpenSnapshot backup;
    raft.snapshot().then([&](const Result<SnapshotMeta>&) {
      raft.open_snapshot().then([&](Result<OpenSnapshot> got) { backup = std::move(got).value(); });
    });
    EXPECT_TRUE(cluster.run_for(std::chrono::seconds{1}));
    return backup;
  }
  void restore(OpenSnapshot backup) {
    cluster.invariants().restore_asked(leader());
    cluster.raft(leader())
        ->restore(backup.meta, std::move(backup.state))
        .then([](const Result<void>&) {});
  }

  SimCluster cluster{options(7)};
  SimClient client{cluster.scheduler(), cluster.streams(), "client", 11};
};

}  // namespace proa::redis
