#include <algorithm>
#include <vector>

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// What a node says of itself, and how long it lets one wait.
struct NodeSays : SimulatedServers {};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, NodeSays, ::testing::Range<std::uint64_t>(1, 4));

TEST_P(NodeSays, WhichConfigurationIsInForceAndWhichIsCommitted) {
  found({.servers = 4, .founders = 3});
  const std::size_t leader = wait_for_leader();
  add(leader, 1);
  EXPECT_EQ(status(leader).latest_configuration.index, LogIndex{1});
  EXPECT_EQ(status(leader).committed_configuration.index, LogIndex{1});
  EXPECT_EQ(status(leader).latest_configuration.configuration.servers.size(), 3U);

  const auto added = watch(raft(leader).add_voter(server(3), {}));
  ASSERT_TRUE(run_until([&] { return is_member(status(leader), server(3)); }));
  EXPECT_EQ(status(leader).committed_configuration.index, LogIndex{1});  // in force, not committed
  ASSERT_TRUE(run_until([&] { return added->has_value(); }));
  EXPECT_EQ(status(leader).committed_configuration.index, ***added);
  EXPECT_EQ(status(leader).latest_configuration, status(leader).committed_configuration);
}

TEST_P(NodeSays, HowFarItIs) {
  found({});
  const std::size_t leader = wait_for_leader();
  const Result<Applied> added = await(raft(leader).apply(bytes_of(std::int64_t{1})));
  ASSERT_TRUE(added);
  const Status now = status(leader);
  EXPECT_EQ(now.role, Role::leader);
  EXPECT_EQ(now.term, added->term);
  EXPECT_EQ(now.leader->id, server(leader).id);
  EXPECT_EQ(now.last_log, (LogPosition{.term = added->term, .index = added->index}));
  EXPECT_EQ(now.commit_index, added->index);
  EXPECT_EQ(now.applied_index, added->index);
  EXPECT_TRUE(now.last_contact.has_value());
  ASSERT_TRUE(await(raft(leader).shutdown()));
  EXPECT_EQ(status(leader).role, Role::shutdown);
  EXPECT_EQ(status(leader).leader, std::nullopt);
}

TEST_P(NodeSays, HowFarEachFollowerIs) {
  found({});
  const std::size_t leader = wait_for_leader();
  const std::size_t lost = follower(leader);
  add(leader, 1);
  ASSERT_TRUE(run_until([&] {
    const std::vector<PeerProgress> peers = status(leader).peers;
    return std::ranges::all_of(peers, [&](const PeerProgress& peer) {
      return peer.match_index == status(leader).last_log.index && peer.in_flight == 0;
    });
  }));
  EXPECT_TRUE(status(lost).peers.empty());
  EXPECT_LT(*status(lost).last_contact_age, 1s);

  const LogIndex before = status(leader).last_log.index;
  cut_off(lost);
  add(leader, 3);
  run_for(2s);
  const Status now = status(leader);
  ASSERT_EQ(now.peers.size(), 2U);
  for (const PeerProgress& peer : now.peers) {
    const bool is_lost = peer.id == server(lost).id;
    EXPECT_EQ(peer.match_index, is_lost ? before : now.last_log.index);
    EXPECT_EQ(peer.last_contact_age >= 2s, is_lost);
    EXPECT_EQ(peer.last_contact + peer.last_contact_age, cluster->scheduler().now());
    EXPECT_FALSE(peer.needs_snapshot);
  }
  EXPECT_EQ(now.fsm_pending, 0U);
}

TEST_P(NodeSays, HowManyEntriesWaitForTheStateMachine) {
  found({.slow_fsm = true});
  const std::size_t leader = wait_for_leader();
  const std::vector<SharedBytes> commands(50, bytes_of(std::int64_t{1}));
  std::vector<std::shared_ptr<std::optional<Result<Applied>>>> all;
  for (Future<Applied>& future : raft(leader).apply_all(commands))
    all.push_back(watch(std::move(future)));
  ASSERT_TRUE(run_until([&] { return status(leader).fsm_pending > 10; }));
  const Status now = status(leader);
  EXPECT_EQ(now.fsm_pending, now.commit_index.value - now.applied_index.value);
  ASSERT_TRUE(run_until([&] { return all.back()->has_value(); }));
  ASSERT_TRUE(run_until([&] { return status(leader).fsm_pending == 0; }));
}

TEST_P(NodeSays, WhoLeadsAsSoonAsItKnows) {
  found({});
  for (std::size_t number = 0; number < 3; ++number) {
    const Result<Server> leader = await(raft(number).wait_leader());
    ASSERT_TRUE(leader);
    EXPECT_EQ(leader->id, server(*cluster->leader()).id);
    EXPECT_EQ(leader->address, server(*cluster->leader()).address);
  }
}

TEST_P(NodeSays, ThatAServerOutsideOfTheClusterKnowsNoLeader) {
  found({.servers = 4, .founders = 3});
  wait_for_leader();
  const Result<Server> leader = await(raft(3).wait_leader().within(5s));
  ASSERT_FALSE(leader);
  EXPECT_EQ(leader.error().code, Errc::deadline);
  EXPECT_EQ(leader.error().outcome, Outcome::unknown);
}

TEST_P(NodeSays, WhatHappensToWhoObservesUntilTheSubscriptionEnds) {
  found({.servers = 4, .founders = 3});
  std::vector<AnyEvent> seen;
  std::optional<Subscription> subscription =
      raft(0).observe_all([&](const AnyEvent& event) { seen.push_back(event); });
  const std::size_t leader = wait_for_leader();
  ASSERT_TRUE(await(raft(leader).add_nonvoter(server(3), {})));
  ASSERT_TRUE(run_until([&] { return is_member(status(0), server(3)); }));
  bool saw_leader = false;
  bool saw_configuration = false;
  for (const AnyEvent& event : seen) {
    const auto* changed = std::get_if<LeaderChanged>(&event);
    saw_leader |= changed != nullptr && changed->leader && changed->leader->id == server(leader).id;
    const auto* now = std::get_if<ConfigurationChanged>(&event);
    saw_configuration |= now != nullptr && now->configuration.configuration.servers.size() == 4;
  }
  EXPECT_TRUE(saw_leader);
  EXPECT_TRUE(saw_configuration);

  subscription.reset();
  seen.clear();
  ASSERT_TRUE(await(raft(leader).remove_server(server(3).id, {})));
  run_for(1s);
  EXPECT_TRUE(seen.empty());
}

template <class E>
std::vector<E> only(const std::vector<AnyEvent>& events) {
  std::vector<E> found;
  for (const AnyEvent& event : events) {
    if (const auto* one = std::get_if<E>(&event)) found.push_back(*one);
  }
  return found;
}

TEST_P(NodeSays, ThePresentStateFirstToWhoObservesEverything) {
  found({});
  const std::size_t leader = wait_for_leader();
  std::vector<AnyEvent> seen;
  const Subscription subscription =
      raft(leader).observe_all([&](const AnyEvent& event) { seen.push_back(event); });
  const Status now = status(leader);
  ASSERT_TRUE(run_until([&] { return seen.size() >= 3; }));
  EXPECT_EQ(seen[0], AnyEvent(RoleChanged{.role = Role::leader, .term = now.term}));
  EXPECT_EQ(seen[1], AnyEvent(LeaderChanged{.leader = now.leader, .term = now.term}));
  EXPECT_EQ(seen[2], AnyEvent(ConfigurationChanged{now.latest_configuration}));
}

TEST_P(NodeSays, WhyTheRolesChange) {
  found({});
  const std::size_t leader = wait_for_leader();
  std::vector<AnyEvent> seen;
  const Subscription subscription =
      raft(leader).observe_all([&](const AnyEvent& event) { seen.push_back(event); });
  const Term term = status(leader).term;
  cut_off(leader);
  ASSERT_TRUE(run_until([&] { return !only<ElectionStarted>(seen).empty(); }));
  const SteppedDown expected{.term = term, .cause = StepDownCause::no_majority};
  EXPECT_EQ(only<SteppedDown>(seen), std::vector{expected});
  EXPECT_EQ(only<ElectionStarted>(seen).front().cause, ElectionCause::no_leader);

  // Each change of the role is told: the counterpart of LeaderCh and NotifyCh of hashicorp/raft.
  const std::vector<RoleChanged> roles = only<RoleChanged>(seen);
  ASSERT_GE(roles.size(), 3U);
  EXPECT_EQ(roles[0], (RoleChanged{.role = Role::leader, .term = term}));
  EXPECT_EQ(roles[1], (RoleChanged{.role = Role::follower, .term = term}));
  EXPECT_EQ(roles[2].role, Role::candidate);
}

TEST_P(NodeSays, WhichFollowerIsSilentAndWhenItAnswersAgain) {
  found({});
  const std::size_t leader = wait_for_leader();
  const ServerId lost = server(follower(leader)).id;
  std::vector<AnyEvent> seen;
  const Subscription subscription =
      raft(leader).observe_all([&](const AnyEvent& event) { seen.push_back(event); });
  cut_off(follower(leader));
  ASSERT_TRUE(run_until([&] { return !only<HeartbeatFailed>(seen).empty(); }));
  EXPECT_EQ(only<HeartbeatFailed>(seen)[0].peer, lost);
  EXPECT_TRUE(only<HeartbeatResumed>(seen).empty());
  run_for(5s);
  cluster->heal_links();
  ASSERT_TRUE(run_until([&] { return !only<HeartbeatResumed>(seen).empty(); }));
  EXPECT_EQ(only<HeartbeatResumed>(seen), std::vector{HeartbeatResumed{lost}});
  EXPECT_EQ(only<HeartbeatFailed>(seen).size(), 1U);
}

TEST_P(NodeSays, EachRoleToAnObserver) {
  found({});
  std::vector<AnyEvent> seen;
  const std::size_t leader = wait_for_leader();
  const Subscription subscription =
      raft(leader).observe_all([&](const AnyEvent& event) { seen.push_back(event); });
  ASSERT_TRUE(run_until([&] { return !seen.empty(); }));
  ASSERT_TRUE(await(raft(leader).leadership_transfer()));
  ASSERT_TRUE(await(raft(leader).shutdown()));
  std::vector<Role> roles;
  for (const AnyEvent& event : seen) {
    if (const auto* changed = std::get_if<RoleChanged>(&event)) roles.push_back(changed->role);
  }
  EXPECT_EQ(roles, (std::vector{Role::leader, Role::follower, Role::shutdown}));
}

TEST_P(NodeSays, ThatItHasStoppedAndThatNothingWasWrong) {
  found({});
  const auto stopped = watch(raft(1).stopped());
  wait_for_leader();
  EXPECT_FALSE(stopped->has_value());
  ASSERT_TRUE(await(raft(1).shutdown()));
  ASSERT_TRUE(run_until([&] { return stopped->has_value(); }));
  ASSERT_FALSE(**stopped);
  EXPECT_EQ((*stopped)->error().code, Errc::shutdown);
  const Result<Error> late = await(raft(1).stopped());
  ASSERT_FALSE(late);
}

TEST_P(NodeSays, NothingLongerThanItIsGivenTime) {
  found({});
  const std::size_t leader = wait_for_leader();
  const LogIndex far{status(leader).commit_index.value + 3};
  const Instant begun = cluster->scheduler().now();
  const Result<LogIndex> reached = await(raft(leader).wait_applied(far).within(2s));
  ASSERT_FALSE(reached);
  EXPECT_EQ(reached.error().code, Errc::deadline);
  EXPECT_GE(cluster->scheduler().now() - begun, 2s);

  const auto patient = watch(raft(leader).wait_applied(far).within(30s));
  add(leader, 3);
  ASSERT_TRUE(run_until([&] { return patient->has_value(); }, 1s));
  EXPECT_EQ(***patient, far);
}

TEST_P(NodeSays, YesToManyCommandsAtOnceInTheirOrder) {
  found({});
  const std::size_t leader = wait_for_leader();
  const std::vector<SharedBytes> commands(10, bytes_of(std::int64_t{1}));
  std::vector<std::shared_ptr<std::optional<Result<Applied>>>> all;
  for (Future<Applied>& future : raft(leader).apply_all(commands))
    all.push_back(watch(std::move(future)));
  ASSERT_TRUE(run_until([&] { return all.back()->has_value(); }));
  for (std::size_t at = 0; at < all.size(); ++at) {
    ASSERT_TRUE(all[at]->has_value() && (*all[at])->has_value());
    EXPECT_EQ((*all[at])->value().index, (*all[0])->value().index + at);
    EXPECT_EQ(std::any_cast<std::int64_t>((*all[at])->value().response),
              static_cast<std::int64_t>(at) + 1);
  }
}

TEST_P(NodeSays, HowFarASlowStateMachineHasAppliedTheLog) {
  found({.servers = 1, .founders = 1, .slow_fsm = true});
  wait_for_leader();
  std::vector<AnyEvent> seen;
  const Subscription subscription =
      raft(0).observe_all([&](const AnyEvent& event) { seen.push_back(event); });
  add_at_once(0, 10);
  EXPECT_TRUE(only<LongWorkChanged>(seen).empty()) << "it took less than a second";
  add_at_once(0, 500);
  const auto reports = only<LongWorkChanged>(seen);
  ASSERT_GE(reports.size(), 3U);
  ASSERT_TRUE(reports[0].work && reports[1].work);
  EXPECT_EQ(reports[0].work->kind, WorkProgress::Kind::apply_log);
  EXPECT_LT(reports[0].work->done, reports[1].work->done);
  EXPECT_EQ(reports[1].work->total, status(0).commit_index.value);
  EXPECT_FALSE(reports.back().work);
}

TEST_P(NodeSays, ThatItReceivesAndRestoresASnapshot) {
  found({.servers = 2, .founders = 1, .adjust = [](testing::SimClusterOptions& options) {
           options.config.trailing_logs = 0;
           options.make_fsm = [](std::size_t) { return std::make_shared<TextFsm>(); };
         }});
  add(wait_for_leader(), 5);
  ASSERT_TRUE(await(raft(0).snapshot()));
  cluster->set_lane_slow(1, Lane::snapshot, 3s);
  cluster->set_lane_slow(1, Lane::fsm, 60s);
  ASSERT_TRUE(await(raft(0).add_nonvoter(server(1), {})));
  ASSERT_TRUE(run_until([&] { return status(1).long_work.has_value(); }));
  EXPECT_EQ(status(1).long_work->kind, WorkProgress::Kind::receive_snapshot);
  EXPECT_EQ(status(1).long_work->total, 40U);
  EXPECT_TRUE(status(0).peers.at(0).needs_snapshot);
  EXPECT_TRUE(run_until([&] {
    return status(1).long_work.value_or(WorkProgress{}).kind ==
           WorkProgress::Kind::restore_snapshot;
  }));
  EXPECT_TRUE(run_until([&] { return !status(1).long_work; }, 200s));
}

}  // namespace
}  // namespace proa
