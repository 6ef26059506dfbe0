#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

std::uint64_t committed_level(const Consensus& server) {
  return server.view().committed_configuration.configuration.level;
}

TEST(Level, RisesToTheLowestOfAllMembersWhileAllAnswer) {
  Configuration members = voters({a, b, c});
  members.servers.push_back(nonvoter(d));
  Consensus leader = leader_of_members(members, 4);
  Instant now = late();
  run_leader(leader, now, 500ms, {{b, 4}, {c, 1}, {d, 4}});
  EXPECT_EQ(committed_level(leader), 1U);
  run_leader(leader, now, 500ms, {{b, 4}, {c, 1}});
  run_leader(leader, now, 500ms, {{b, 4}, {c, 3}});
  EXPECT_EQ(committed_level(leader), 1U) << "d may start with another version";
  run_leader(leader, now, 500ms, {{b, 4}, {c, 3}, {d, 0}});
  EXPECT_EQ(committed_level(leader), 1U) << "d tells no level";
  run_leader(leader, now, 500ms, {{b, 4}, {c, 3}, {d, 4}});
  EXPECT_EQ(committed_level(leader), 3U);
  run_leader(leader, now, 500ms, {{b, 5}, {c, 5}, {d, 5}});
  EXPECT_EQ(committed_level(leader), 4U);
  run_leader(leader, now, 500ms, {{b, 4}, {c, 4}, {d, 1}});
  EXPECT_EQ(committed_level(leader), 4U) << "it never falls";
}

TEST(Level, AServerThatTellsNoneGetsNeitherEntriesNorAVote) {
  Consensus leader = leader_of_members(voters({a}), 2);
  Instant now = late();
  run_leader(leader, now, 200ms, {});
  leader.step(now, ChangeRequested{.id = {7}, .kind = ChangeKind::add_voter, .server = voter(d)});
  const std::vector<Completion> failed = run_leader(leader, now, 500ms, {{d, 0}});
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_THAT(failed[0].error->detail, ::testing::HasSubstr("it can do only level 1"));
  EXPECT_EQ(leader.view().peers.at(0).match_index, LogIndex{});
  EXPECT_FALSE(leader.view().latest_configuration.configuration.has_vote(d));
  EXPECT_EQ(committed_level(leader), 2U) << "a change of the members keeps it";
}

TEST(Level, AServerAppliesNothingAtAHigherOne) {
  Consensus follower = server({});
  Configuration raised = voters({a, b, c});
  raised.level = 2;
  AppendEntriesInfo request = append(b, {1}, {{1}, {1}}, {1, 1}, {3});
  request.entries.configurations = {{.configuration = raised, .index = {2}}};
  follower.step(t0, received(request));
  EXPECT_FALSE(take_and_persist(follower).apply);
  EXPECT_EQ(follower.view().needed_level, 2U);
}

}  // namespace
}  // namespace proa::core::test
