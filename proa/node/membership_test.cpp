#include <gmock/gmock.h>

#include "proa/node/detail/cluster_fixture_test.hpp"
#include "proa/node/detail/memory_servers_test.hpp"
#include "proa/node/recover.hpp"
#include "proa/store/file_snapshot_store.hpp"
#include "proa/testing/sim/sim_file_system.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct Membership : SimulatedServers {};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, Membership, ::testing::Range<std::uint64_t>(1, 7));

TEST_P(Membership, AServerAddedToALiveClusterCatchesUpAndVotes) {
  found({.servers = 4, .founders = 3});
  const std::size_t leader = wait_for_leader();
  add(leader, 50);
  const Result<LogIndex> index = await(raft(leader).add_voter(server(3), {}));
  ASSERT_TRUE(index) << to_string(index.error());
  EXPECT_EQ(status(leader).committed_configuration.index, *index);
  EXPECT_TRUE(run_until([this] { return total(3) == 50; }));
  EXPECT_TRUE(is_voter(status(3), server(3)));

  cluster->crash(follower(leader), testing::Crash::process);
  add(wait_for_leader(), 1);  // three of four voters
  EXPECT_TRUE(run_until([this] { return total(3) == 51; }));
}

TEST_P(Membership, ANonvoterFollowsButIsNotCounted) {
  found({.servers = 4, .founders = 3});
  const std::size_t leader = wait_for_leader();
  ASSERT_TRUE(await(raft(leader).add_nonvoter(server(3), {})));
  EXPECT_FALSE(is_voter(status(leader), server(3)));
  cluster->crash(follower(leader), testing::Crash::process);
  const std::size_t now = wait_for_leader();
  add(now, 10);
  EXPECT_TRUE(run_until([this] { return total(3) == 10; }));
  cluster->crash(3, testing::Crash::process);
  add(wait_for_leader(), 1);
}

TEST_P(Membership, AVoterThatStartsAfterTheCallGetsItsVoteWithTheData) {
  found({.servers = 4, .founders = 3});
  const std::size_t leader = wait_for_leader();
  cluster->crash(3, testing::Crash::process);
  const auto added = watch(raft(leader).add_voter(server(3), {}));
  run_for(5s);
  add(leader, 1);
  const LogIndex written = status(leader).commit_index;
  EXPECT_FALSE(is_voter(status(leader), server(3)));
  cluster->start(3);
  ASSERT_TRUE(run_until([&] { return added->has_value(); }));
  EXPECT_TRUE(**added);
  EXPECT_LE(written, status(3).durable_index);
}

TEST_P(Membership, ARemovalThatLeavesNoMajorityIsRefusedUnlessItIsForced) {
  found({});
  const std::size_t leader = wait_for_leader();
  const ServerId healthy = server(follower(leader)).id;
  const std::size_t lost = 3 - leader - follower(leader);
  cluster->crash(lost, testing::Crash::process);
  const Result<LogIndex> refused = await(raft(leader).remove_server(healthy, {}));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().outcome, Outcome::not_executed);
  EXPECT_THAT(refused.error().detail,
              ::testing::HasSubstr(server(lost).id.value + " cannot be reached"));
  add(leader, 1);
  EXPECT_FALSE(await(raft(leader).remove_server(healthy, {}, WithoutMajority::proceed)));
  EXPECT_FALSE(is_member(status(leader), server(follower(leader))));
}

TEST_P(Membership, AVoterThatTheMajorityNeedsMovesOnlyIfItIsForced) {
  found({.servers = 2, .founders = 2});
  const std::size_t leader = wait_for_leader();
  const Server moved{.id = server(follower(leader)).id, .address = {"elsewhere:1"}};
  EXPECT_EQ(await(raft(leader).add_voter(moved, {})).error().code, Errc::invalid_config);
  EXPECT_FALSE(await(raft(leader).add_voter(moved, {}, WithoutMajority::proceed)));
  EXPECT_EQ(*status(leader).latest_configuration.configuration.find(moved.id), moved);
}

TEST_P(Membership, ADemotedLeaderHandsOverAndCanGetItsVoteBack) {
  found({});
  const std::size_t demoted = wait_for_leader();
  ASSERT_TRUE(await(raft(demoted).demote_voter(server(demoted).id, {})));
  EXPECT_TRUE(run_until([&] { return cluster->leader().value_or(demoted) != demoted; }, 500ms));
  const std::size_t leader = wait_for_leader();
  add(leader, 5);
  EXPECT_TRUE(run_until([&] { return total(demoted) == 5; }));
  EXPECT_TRUE(await(raft(leader).add_voter(server(demoted), {})));
}

// Two of four voters could commit nothing, not even the removal of a server with a wrong address.
TEST_P(Membership, AVoterThatIsDownStopsNothingAndCanBeRemoved) {
  found({.servers = 4, .founders = 3});
  const std::size_t leader = wait_for_leader();
  cluster->crash(3, testing::Crash::process);
  cluster->crash(follower(leader), testing::Crash::process);
  run_for(1s);
  const auto added = watch(raft(leader).add_voter(server(3), {}));
  run_for(5s);
  add(leader, 1);
  EXPECT_FALSE(added->has_value());
  EXPECT_FALSE(is_voter(status(leader), server(3)));

  ASSERT_TRUE(await(raft(leader).remove_server(server(3).id, {})));
  ASSERT_TRUE(run_until([&] { return added->has_value(); }));
  EXPECT_EQ((*added)->error().code, Errc::configuration_changed);
  EXPECT_FALSE(is_member(status(leader), server(3)));
}

TEST_P(Membership, TheSecondServerVotesOnceItHasCaughtUp) {
  found({.servers = 2, .founders = 1});
  const std::size_t leader = wait_for_leader();
  add(leader, 50);
  cluster->crash(1, testing::Crash::process);
  const auto added = watch(raft(leader).add_voter(server(1), {}));
  run_for(5s);
  add(leader, 1);
  EXPECT_FALSE(added->has_value());

  cluster->start(1);
  ASSERT_TRUE(run_until([&] { return added->has_value(); }));
  EXPECT_TRUE(added->value());
  EXPECT_TRUE(is_voter(status(leader), server(1)));
  EXPECT_TRUE(run_until([this] { return total(1) == 51; }));
}

TEST_P(Membership, ARemovedFollowerIsNeitherCountedNorDisturbs) {
  found({});
  const std::size_t leader = wait_for_leader();
  const std::size_t removed = follower(leader);
  ASSERT_TRUE(await(raft(leader).remove_server(server(removed).id, {})));
  const Term term = status(leader).term;
  run_for(10s);
  EXPECT_EQ(status(leader).term, term);
  EXPECT_EQ(cluster->leader(), leader);
  EXPECT_FALSE(is_member(status(leader), server(removed)));
  add(leader, 5);
  EXPECT_EQ(total(removed), 0);
}

// Paper §6: it manages the cluster until its own removal is committed, then it steps down.
TEST_P(Membership, ALeaderThatIsRemovedStepsDownAndItsCallersHearOfIt) {
  found({.slow_fsm = true});
  const std::size_t removed = wait_for_leader();
  add(removed, 1);
  const LogIndex before = status(removed).commit_index;
  const std::vector<SharedBytes> commands(4, bytes_of(std::int64_t{1}));
  std::vector<Future<Applied>> futures =
      raft(removed).apply_all({commands.begin(), commands.end()});
  const auto last = watch(std::move(futures.back()));
  ASSERT_TRUE(run_until([&] { return before < status(removed).commit_index; }));
  const Result<LogIndex> index = await(raft(removed).remove_server(server(removed).id, {}));
  EXPECT_TRUE(index) << to_string(index.error());
  EXPECT_TRUE(last->has_value() && (*last)->has_value());
  EXPECT_TRUE(run_until([&] { return status(removed).role == Role::shutdown; }));
  EXPECT_TRUE(run_until([&] { return cluster->leader() != removed; }));
  const std::size_t now = wait_for_leader();
  EXPECT_FALSE(is_member(status(now), server(removed)));
  add(now, 5);
  EXPECT_EQ(total(now), 10);
}

TEST_P(Membership, ALeaderThatIsRemovedStaysAsAFollowerIfItIsToldTo) {
  found({.shutdown_on_remove = false});
  const std::size_t removed = wait_for_leader();
  ASSERT_TRUE(await(raft(removed).remove_server(server(removed).id, {})));
  EXPECT_TRUE(run_until([&] { return cluster->leader() != removed; }));
  EXPECT_EQ(status(removed).role, Role::follower);
}

TEST_P(Membership, ADemotedVoterFollowsOnAndIsNotCounted) {
  found({});
  const std::size_t leader = wait_for_leader();
  const std::size_t demoted = follower(leader);
  ASSERT_TRUE(await(raft(leader).demote_voter(server(demoted).id, {})));
  EXPECT_TRUE(is_member(status(leader), server(demoted)));
  EXPECT_FALSE(is_voter(status(leader), server(demoted)));
  add(leader, 5);
  EXPECT_TRUE(run_until([&] { return total(demoted) == 5; }));
}

// Thesis §4.1: two at once could have majorities that do not meet.
TEST_P(Membership, OneChangeAtATimeIsNotCommitted) {
  found({.servers = 5, .founders = 3});
  const std::size_t leader = wait_for_leader();
  const auto first = watch(raft(leader).add_nonvoter(server(3), {}));
  const auto second = watch(raft(leader).add_nonvoter(server(4), {}));
  ASSERT_TRUE(run_until([&] {
    const Status now = status(leader);
    const Configuration& committed = now.committed_configuration.configuration;
    if (is_member(now, server(4))) {
      EXPECT_TRUE(committed.is_member(server(3).id));
    }
    return first->has_value() && second->has_value();
  }));
  ASSERT_TRUE(**first && **second);
  EXPECT_LT(***first, ***second);
}

TEST_P(Membership, AChangeBasedOnAnOlderConfigurationIsRefused) {
  found({.servers = 5, .founders = 3});
  const std::size_t leader = wait_for_leader();
  const LogIndex seen = status(leader).latest_configuration.index;
  ASSERT_TRUE(await(raft(leader).add_voter(server(3), seen)));
  const Result<LogIndex> late = await(raft(leader).add_voter(server(4), seen));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Errc::configuration_changed);
  EXPECT_EQ(late.error().outcome, Outcome::not_executed);
  EXPECT_FALSE(is_member(status(leader), server(4)));
}

TEST_P(Membership, WhatIsNotValidIsRefused) {
  found({});
  const std::size_t leader = wait_for_leader();
  const Result<LogIndex> same_address =
      await(raft(leader).add_voter({.id = {"other"}, .address = server(0).address}, {}));
  ASSERT_FALSE(same_address);
  EXPECT_EQ(same_address.error().code, Errc::invalid_config);
  const std::size_t elsewhere = follower(leader);
  const Result<LogIndex> not_there = await(raft(elsewhere).remove_server(server(2).id, {}));
  ASSERT_FALSE(not_there);
  EXPECT_EQ(not_there.error().code, Errc::not_leader);
  ASSERT_TRUE(not_there.error().leader);
  EXPECT_EQ(not_there.error().leader->id, server(leader).id);
}

TEST_P(Membership, AChangeThatANewLeaderReplacesIsRolledBack) {
  found({.servers = 4, .founders = 3});
  const std::size_t old_leader = wait_for_leader();
  cut_off(old_leader);
  const auto change = watch(raft(old_leader).add_voter(server(3), {}));
  ASSERT_TRUE(run_until([&] { return is_member(status(old_leader), server(3)); }));
  ASSERT_TRUE(run_until([&] { return change->has_value(); }));  // no quorum: it steps down
  ASSERT_FALSE(**change);
  EXPECT_EQ((*change)->error().code, Errc::leadership_lost);
  EXPECT_EQ((*change)->error().outcome, Outcome::unknown);

  ASSERT_TRUE(run_until([&] { return cluster->leader() != old_leader; }));
  add(wait_for_leader(), 1);
  cluster->heal_links();
  EXPECT_TRUE(run_until([&] { return total(old_leader) == 1; }));
  EXPECT_FALSE(is_member(status(old_leader), server(3)));
}

// The servers that are added and removed again and again have their connections anew.
TEST_P(Membership, AServerMayLeaveAndComeBackManyTimes) {
  found({.servers = 4, .founders = 3});
  const std::size_t leader = wait_for_leader();
  for (int round = 1; round <= 5; ++round) {
    ASSERT_TRUE(await(raft(leader).add_voter(server(3), {})));
    add(leader, 1);
    ASSERT_TRUE(run_until([&] { return total(3) == round; }));
    ASSERT_TRUE(await(raft(leader).remove_server(server(3).id, {})));
    run_for(1s);
  }
}

// hashicorp/raft's TestRaft_ClusterCanRegainStability_WhenNonVoterWithHigherTermJoin: without
// pre-votes, a server that was cut off has a high term when it is added again.
TEST_P(Membership, AServerWithANewerTermJoinsAsANonvoterAndTheClusterGoesOn) {
  found({.pre_votes = false});
  const std::size_t leader = wait_for_leader();
  const std::size_t lost = follower(leader);
  cut_off(lost);
  ASSERT_TRUE(await(raft(leader).remove_server(server(lost).id, {})));
  ASSERT_TRUE(run_until([&] { return status(leader).term.value + 3 < status(lost).term.value; }));
  cluster->heal_links();
  const auto added = watch(raft(leader).add_nonvoter(server(lost), {}));
  ASSERT_TRUE(run_until([&] { return added->has_value(); })) << *cluster->invariants().violation();
  ASSERT_TRUE(run_until([&] { return status(lost).leader.has_value(); }));
  add(wait_for_leader(), 1);
  EXPECT_TRUE(run_until([&] { return total(lost) == 1; }));
}

/// The second version of the program has commands of level 2.
struct Levels : MemoryServers {
  void restart(const std::string& name, std::uint64_t level) {
    stop(name);
    nodes[name].config.level = level;
    start(name);
  }
  void found_at_level_2() {
    for (const char* name : {"a", "b", "c"}) {
      nodes[name].config.level = 2;
      nodes[name].config.trailing_logs = 0;
      const auto disk = std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
      nodes[name].snapshots = std::make_shared<FileSnapshotStore>(
          std::make_shared<testing::SimFileSystem>(disk), "/data", FileSnapshotOptions{});
    }
    found("abc");
    ASSERT_TRUE(all_have_level_2());
    write("x");
    ASSERT_TRUE(all_hold("x"));
  }
  bool all_have_level_2() {
    return run_until([&] {
      return std::ranges::all_of(
          nodes, [](const auto& node) { return node.second.fsm->configuration.level == 2; });
    });
  }
  Result<Applied> write_new_command() {
    return await(nodes[wait_for_leader()].raft->apply(
        CommandWithExtensions{.command = SharedBytes::copy_of("new"), .level = 2}));
  }
  static void expect_advice(const Error& why) {
    EXPECT_EQ(why.code, Errc::unsupported_protocol);
    EXPECT_THAT(why.detail, ::testing::HasSubstr("upgrade this server"));
  }
};

TEST_F(Levels, ANewCommandIsRefusedUntilTheLastServerIsUpgraded) {
  found("abc");
  write("old");
  restart("a", 2);
  restart("b", 2);
  if (wait_for_leader() == "c") {
    ASSERT_TRUE(await(nodes["c"].raft->leadership_transfer()));
  }
  run_for(3s);
  const Result<Applied> early = write_new_command();
  ASSERT_FALSE(early);
  EXPECT_EQ(early.error().outcome, Outcome::not_executed);
  EXPECT_THAT(early.error().detail, ::testing::HasSubstr("at level 1: c has level 1;"));

  restart("c", 2);
  ASSERT_TRUE(all_have_level_2());
  EXPECT_EQ(nodes["c"].raft->status().level, 2U);
  EXPECT_TRUE(write_new_command());
  EXPECT_TRUE(all_hold("oldnew"));
}

TEST_F(Levels, AnOlderVersionDoesNotStartFromASnapshotOfTheNewLevel) {
  found_at_level_2();
  Node& node = nodes["c"];
  ASSERT_TRUE(await(node.raft->snapshot()));
  stop("c");
  node.config.level = 1;
  const auto fsm = std::make_shared<NotingFsm>();
  const auto refused = Raft::create(
      node.config, fsm, node.logs, node.stable, node.snapshots,
      std::make_shared<DirectTransport>(network, new_runtime(), DirectTransportOptions{{"c"}}));
  ASSERT_FALSE(refused);
  expect_advice(refused.error());
  EXPECT_EQ(fsm->text(), "");
  restart("c", 2);
  EXPECT_TRUE(run_until([&] { return node.raft->status().level == 2; }));
}

TEST_F(Levels, AnOlderVersionThatJoinsStopsAndGetsNoVote) {
  for (const bool needs_snapshot : {false, true}) {
    nodes.clear();
    found_at_level_2();
    ASSERT_TRUE(write_new_command());
    Raft& leader = *nodes[wait_for_leader()].raft;
    ASSERT_TRUE(!needs_snapshot || await(leader.snapshot()));
    start("d");
    const Result<LogIndex> added = await(leader.add_voter({.id = {"d"}, .address = {"d"}}, {}));
    EXPECT_FALSE(added);
    const Result<Error> why = await(nodes["d"].raft->stopped());
    ASSERT_TRUE(why);
    expect_advice(*why);
    EXPECT_EQ(nodes["d"].fsm->text(), "");
  }
}

TEST_F(Levels, ARecoveryKeepsTheLevel) {
  found_at_level_2();
  for (const char* name : {"a", "b", "c"})
    stop(name);
  Node& node = nodes["a"];
  NotingFsm fsm;
  ASSERT_TRUE(recover_cluster_with_nonce(node.config, fsm, node.stores(), voters("a"), 1));
  EXPECT_EQ(node.snapshots->list()->front().configuration.configuration.level, 2U);
}

TEST_F(Levels, ABackupIsRestoredOnlyUpToTheLevelOfTheCluster) {
  found_at_level_2();
  Raft& leader = *nodes[wait_for_leader()].raft;
  ASSERT_TRUE(await(leader.snapshot()));
  const auto restore_as = [&](std::uint64_t level) {
    OpenSnapshot backup = await(leader.open_snapshot()).value();
    backup.meta.configuration.configuration.level = level;
    return await(leader.restore(backup.meta, std::move(backup.state)));
  };
  EXPECT_EQ(restore_as(3).error().code, Errc::unsupported_by_leader);
  for (auto& [name, node] : nodes)
    node.fsm->configuration = {};
  EXPECT_TRUE(restore_as(1));
  EXPECT_TRUE(all_have_level_2()) << "the state machines get the level again";
}

}  // namespace
}  // namespace proa
