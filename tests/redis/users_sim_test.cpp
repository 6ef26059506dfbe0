#include "tests/redis/redis_cluster_test.hpp"

// Goal: no server reads or changes data by rights that the cluster has replaced. Method: change the
// users while a server lags, is cut off or starts, and ask that server.

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using ::testing::StartsWith;

struct ClusterWithUsers : RedisCluster {
  void SetUp() override {
    RedisCluster::SetUp();
    ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", "ann", "on", ">pw", "+@all", "~*", "&*"}),
              "OK");
  }
  std::string say(SimClient& from, std::size_t server, const SimClient::Arguments& arguments) {
    std::optional<std::string> answer;
    from.ask(cluster.client_address(server), arguments, 20s,
             [&](std::optional<ClientReply> reply) { answer = reply ? reply->text : "closed"; });
    while (!answer && cluster.step()) {
    }
    return answer.value();
  }
  void delay_applying(std::size_t server, Duration time) {
    cluster.runtime(server)->block_lane_until(Lane::fsm, cluster.scheduler().now() + time);
  }

  SimClient ann{cluster.scheduler(), cluster.streams(), "ann", 12};
  SimClient other{cluster.scheduler(), cluster.streams(), "other", 13};
};

TEST_F(ClusterWithUsers, ANewPasswordHoldsAtOnceOnAServerThatLags) {
  ASSERT_TRUE(cluster.run_for(1s));
  delay_applying(follower(), 100ms);
  ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", "ann", "<pw", ">new"}), "OK");
  EXPECT_THAT(say(ann, follower(), {"AUTH", "ann", "pw"}), StartsWith("WRONGPASS"));
  EXPECT_EQ(say(ann, follower(), {"AUTH", "ann", "new"}), "OK");
}

TEST_F(ClusterWithUsers, AServerThatLagsForwardsNothingByOldRights) {
  ASSERT_EQ(say(ann, follower(), {"AUTH", "ann", "pw"}), "OK");
  for (const SimClient::Arguments& command :
       {SimClient::Arguments{"SET", "k", "v"}, {"GET", "k"}, {"WATCH", "k"}}) {
    delay_applying(follower(), 100ms);
    const std::string rule = "-" + std::string{command.front()};
    ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", "ann", rule}), "OK");
    EXPECT_THAT(say(ann, follower(), command), StartsWith("NOPERM")) << rule;
  }
  delay_applying(follower(), 100ms);
  ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", "default", ">new"}), "OK");
  EXPECT_THAT(say(other, follower(), {"SET", "k", "v"}), StartsWith("NOAUTH"));
  EXPECT_EQ(say(client, leader(), {"EXISTS", "k"}), "0");
}

TEST_F(ClusterWithUsers, AScriptFromAFollowerHasTheRightsOfItsUser) {
  ASSERT_EQ(say(ann, follower(), {"AUTH", "ann", "pw"}), "OK");
  const SimClient::Arguments script{"EVAL", "return redis.call('incr', 'n')", "0"};
  for (const auto& [rule, reply] : {std::pair{"-get", "1"}, {"-incr", "ERR ACL failure"}}) {
    delay_applying(follower(), 100ms);
    ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", "ann", rule}), "OK");
    EXPECT_THAT(say(ann, follower(), script), StartsWith(reply));
  }
  EXPECT_EQ(say(client, leader(), {"GET", "n"}), "1");
}

TEST_F(ClusterWithUsers, ChangesOfOtherUsersLoseAndDoubleNoWrite) {
  ASSERT_EQ(say(ann, follower(), {"AUTH", "ann", "pw"}), "OK");
  for (int round = 1; round <= 20; ++round) {
    if (round % 2 == 0) delay_applying(follower(), 20ms);
    ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", std::to_string(round)}), "OK");
    EXPECT_EQ(say(ann, follower(), {"INCR", "n"}), std::to_string(round));
  }
}

TEST_F(ClusterWithUsers, TheSenderOfAChangeHasItsNewRightsOnAFollower) {
  ASSERT_EQ(say(ann, follower(), {"AUTH", "ann", "pw"}), "OK");
  delay_applying(follower(), 100ms);
  ASSERT_EQ(say(ann, follower(), {"ACL", "SETUSER", "ann", "-ping"}), "OK");
  EXPECT_THAT(say(ann, follower(), {"PING"}), StartsWith("NOPERM"));
}

TEST_F(ClusterWithUsers, ClientsOfADeletedUserAreSoonDisconnectedOnAllServers) {
  ASSERT_EQ(say(ann, follower(), {"AUTH", "ann", "pw"}), "OK");
  ASSERT_EQ(say(other, other_follower(), {"AUTH", "ann", "pw"}), "OK");
  say(ann, follower(), {"SUBSCRIBE", "news"});
  int closed = 0;
  for (SimClient* const one : {&ann, &other})
    one->listen([&](const std::optional<ClientReply>& message) { closed += message ? 0 : 1; });
  ASSERT_EQ(say(client, leader(), {"ACL", "DELUSER", "ann"}), "1");
  ASSERT_TRUE(cluster.run_for(20ms));
  EXPECT_EQ(closed, 2);
}

TEST_F(ClusterWithUsers, AServerThatIsCutOffRefusesLoginsAndAnswersProbes) {
  const std::size_t alone = follower();
  ASSERT_EQ(say(ann, alone, {"AUTH", "ann", "pw"}), "OK");
  for (const std::size_t peer : {leader(), other_follower()}) {
    cluster.cut(alone, peer, testing::CutMode::drop);
    cluster.cut(peer, alone, testing::CutMode::drop);
  }
  ASSERT_EQ(say(client, leader(), {"ACL", "DELUSER", "ann"}), "1");
  EXPECT_THAT(say(other, alone, {"AUTH", "ann", "pw"}),
              ::testing::AnyOf(StartsWith("CLUSTERDOWN"), StartsWith("TRYAGAIN")));
  EXPECT_EQ(say(ann, alone, {"PING"}), "PONG");
  cluster.heal_links();
  EXPECT_NE(say(ann, alone, {"SET", "k", "v"}), "OK");
  EXPECT_EQ(say(client, leader(), {"EXISTS", "k"}), "0");
}

TEST_F(ClusterWithUsers, ALoginWaitsForAnElection) {
  const std::size_t server = follower();
  ASSERT_TRUE(cluster.run_for(1s));
  cluster.crash(leader(), Crash::process);
  EXPECT_EQ(say(ann, server, {"AUTH", "ann", "pw"}), "OK");
}

TEST_F(ClusterWithUsers, ServersThatStartKnowTheUsersBeforeTheyServeData) {
  ASSERT_EQ(say(client, leader(), {"ACL", "SETUSER", "default", "off"}), "OK");
  for (std::size_t server = 0; server < cluster.size(); ++server)
    cluster.crash(server, Crash::process);
  cluster.start(0);
  EXPECT_EQ(say(other, 0, {"PING"}), "PONG");
  cluster.start(1);
  EXPECT_THAT(say(other, 0, {"SET", "k", "v"}), StartsWith("NOAUTH"));
  EXPECT_EQ(say(ann, 1, {"AUTH", "ann", "pw"}), "OK");
  EXPECT_EQ(say(ann, 1, {"EXISTS", "k"}), "0");
}

}  // namespace
}  // namespace proa::redis
