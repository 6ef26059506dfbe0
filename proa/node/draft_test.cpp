// Drafts in a cluster: forwarded commands, changes of the leader, and a draft that hangs.
#include <string>

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

struct DraftsInACluster : SimulatedServers {
  /// The command `?` becomes the number of the server that drafts it.
  void found_drafting(std::size_t servers = 3) {
    found({.servers = servers,
           .founders = servers,
           .adjust = [](testing::SimClusterOptions& options) {
             options.wire = testing::Wire::bytes;
             options.config.forward_to_leader = true;
             options.config.leader_wait = std::chrono::minutes{1};
             options.make_fsm = [](std::size_t server) {
               auto fsm = std::make_shared<TextFsm>();
               fsm->drafted = std::to_string(server);
               return fsm;
             };
           }});
  }
  Future<Applied> send(std::size_t at, std::string_view command) {
    return raft(at).apply(bytes_of(command));
  }
  const std::string& text(std::size_t at) { return static_cast<TextFsm&>(*cluster->fsm(at)).text; }
  void block_fsm(std::size_t at, Duration time) {
    cluster->runtime(at)->block_lane_until(Lane::fsm, cluster->scheduler().now() + time);
  }
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, DraftsInACluster,
                         ::testing::Range<std::uint64_t>(1, 4));

TEST_P(DraftsInACluster, TheLeaderDraftsTheCommandOfAFollower) {
  found_drafting();
  const std::size_t leader = wait_for_leader();
  ASSERT_TRUE(await(send(follower(leader), "?")));
  EXPECT_EQ(text(follower(leader)), std::to_string(leader));
}

TEST_P(DraftsInACluster, AfterATransferTheNextLeaderDraftsHeldCommandsInTheirOrder) {
  found_drafting();
  const std::size_t leader = wait_for_leader();
  const std::size_t successor = follower(leader);
  run_for(std::chrono::milliseconds{100});
  block_fsm(leader, std::chrono::milliseconds{200});
  watch(send(leader, "a"));
  watch(send(leader, "?"));
  run_for(std::chrono::milliseconds{10});
  watch(send(leader, "c"));
  ASSERT_TRUE(await(raft(leader).leadership_transfer(server(successor).id)));
  ASSERT_TRUE(await(send(leader, "d")));
  EXPECT_EQ(text(leader), "a" + std::to_string(successor) + "cd");
}

TEST_P(DraftsInACluster, ASlowDraftKeepsItsLeader) {
  found_drafting();
  const std::size_t leader = wait_for_leader();
  run_for(std::chrono::milliseconds{100});
  block_fsm(leader, std::chrono::seconds{4});
  ASSERT_TRUE(await(send(leader, "?")));
  EXPECT_EQ(text(leader), std::to_string(leader));
}

TEST_P(DraftsInACluster, ALeaderWhoseDraftHangsFailsTheMarkedCommandAndHandsOver) {
  found_drafting();
  const std::size_t leader = wait_for_leader();
  const std::size_t caller = follower(leader);
  run_for(std::chrono::milliseconds{100});
  block_fsm(leader, std::chrono::minutes{1});
  const auto marked = watch(send(caller, "?"));
  const auto other = watch(send(caller, "b"));
  ASSERT_TRUE(run_until([&] { return marked->has_value() && other->has_value(); },
                        std::chrono::seconds{7}));
  ASSERT_FALSE(**marked);
  EXPECT_EQ((*marked)->error().code, Errc::busy);
  EXPECT_EQ((*marked)->error().outcome, Outcome::not_executed);
  EXPECT_NE(wait_for_leader(), leader);
  EXPECT_EQ(text(caller), "b");
}

TEST_P(DraftsInACluster, ASlowQueryKeepsItsLeaderForTheQueryTimeout) {
  found_drafting();
  const std::size_t leader = wait_for_leader();
  ReloadableConfig config = raft(leader).reloadable_config();
  config.query_timeout = std::chrono::seconds{8};
  ASSERT_TRUE(raft(leader).reload(config));
  const auto send_behind_query = [&](Duration time, std::string_view command) {
    run_for(std::chrono::milliseconds{100});
    watch(raft(leader).read(ReadLevel::stale,
                            [this, leader, time] { cluster->runtime(leader)->spend(time); }));
    run_for(std::chrono::milliseconds{10});
    return await(send(leader, command));
  };
  EXPECT_TRUE(send_behind_query(std::chrono::seconds{7}, "a"));
  EXPECT_TRUE(send_behind_query(std::chrono::seconds{7}, "?"));
  EXPECT_EQ(wait_for_leader(), leader);
  EXPECT_FALSE(send_behind_query(std::chrono::seconds{12}, "c"));
  EXPECT_NE(wait_for_leader(), leader);
}

TEST_P(DraftsInACluster, AQueryBehindAHungApplyDelaysNoHandOver) {
  found_drafting();
  const std::size_t leader = wait_for_leader();
  ReloadableConfig config = raft(leader).reloadable_config();
  config.query_timeout = std::chrono::minutes{1};
  ASSERT_TRUE(raft(leader).reload(config));
  run_for(std::chrono::milliseconds{100});
  block_fsm(leader, std::chrono::seconds{30});
  watch(send(leader, "a"));
  run_for(std::chrono::milliseconds{100});
  watch(raft(leader).read(ReadLevel::stale, [] {}));
  run_for(std::chrono::seconds{3});
  EXPECT_NE(cluster->leader(), leader);
}

TEST_P(DraftsInACluster, TheOnlyServerGoesOnWhenAHungDraftReturns) {
  found_drafting(1);
  wait_for_leader();
  run_for(std::chrono::milliseconds{100});
  block_fsm(0, std::chrono::seconds{8});
  EXPECT_EQ(await(send(0, "?")).error().code, Errc::busy);
  ASSERT_TRUE(await(send(0, "?")));
  EXPECT_EQ(text(0), "0");
}

}  // namespace
}  // namespace proa
