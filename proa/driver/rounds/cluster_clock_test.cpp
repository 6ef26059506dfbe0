#include "proa/driver/rounds/cluster_clock.hpp"

#include <map>

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

constexpr Duration kOneYear = 8760h;

/// Server `a`. Each of `peers` replies once a second, with a clock that is so far ahead.
struct TheClusterClock : PartsOfADriver {
  TheClusterClock() {
    logger->is_enabled = true;
    Configuration members;
    for (const char* id : {"a", "b", "c"})
      members.servers.push_back({.suffrage = Suffrage::voter, .id = {id}});
    members.servers.push_back({.suffrage = Suffrage::nonvoter, .id = {"reader"}});
    clock.set_voters(members, {"a"});
  }

  std::uint64_t real_time(Duration ahead = {}) const {
    return start + static_cast<std::uint64_t>((runtime->now().since_start + ahead).count());
  }
  Duration ahead() {
    return Duration{static_cast<std::int64_t>(unix_nanoseconds(clock.now()) - real_time())};
  }
  void hear(bool leads = true) {
    for (const auto& [id, offset] : peers)
      clock.on_reply({id}, real_time(offset), runtime->now());
    clock.follow(runtime->now(), leads);
  }
  void lead_for(Duration time) {
    for (hear(); time > Duration{}; time -= 1s) {
      settle(1s);
      hear();
    }
  }

  ClusterClock clock{runtime, logger};
  const std::uint64_t start = unix_nanoseconds(runtime->wall_clock());
  std::map<std::string, Duration> peers = {{"b", 0s}, {"c", 0s}};
};

TEST_F(TheClusterClock, IsTheMedianOfTheVoters) {
  peers = {{"b", 200ms}, {"c", kOneYear}, {"reader", -kOneYear}};
  hear();
  EXPECT_EQ(ahead(), 200ms);
}

TEST_F(TheClusterClock, IgnoresALeaderThatJumpsAndSaysSoOnce) {
  for (const Duration jump : {kOneYear, -kOneYear}) {
    lead_for(2s);
    runtime->step_wall_clock(jump);
    lead_for(2min);
    EXPECT_EQ(ahead(), 0s);
    runtime->step_wall_clock(-jump);
  }
  ASSERT_EQ(logger->lines.size(), 2U);
  EXPECT_TRUE(logger->lines[0].contains("is 8760h0m0s ahead of the cluster's"));
  EXPECT_TRUE(logger->lines[1].contains("is 8760h0m0s behind the cluster's"));
}

TEST_F(TheClusterClock, OfTwoThatDifferStaysWithThatOfTheFormerLeader) {
  peers.erase("c");
  for (const Duration wrong : {-kOneYear, kOneYear}) {
    hear(false);
    runtime->step_wall_clock(wrong);
    clock.on_heartbeat(real_time());
    EXPECT_EQ(ahead(), 0s) << "as a follower";
    lead_for(2min);
    EXPECT_EQ(ahead(), 0s);
    runtime->step_wall_clock(-wrong);
  }
}

TEST_F(TheClusterClock, AfterAStartIsTheEarlierOfTwoUntilTheThirdReplies) {
  peers = {{"b", -1h}};
  hear();
  EXPECT_EQ(ahead(), -1h);
  peers["c"] = 0s;
  hear();
  EXPECT_EQ(ahead(), 0s);
}

TEST_F(TheClusterClock, OfASingleServerFollowsOnlyAJumpThatLasts) {
  peers.clear();
  hear();
  runtime->step_wall_clock(kOneYear);
  lead_for(ClusterClock::kJumpWait - 1s);
  runtime->step_wall_clock(1h - kOneYear);
  lead_for(ClusterClock::kJumpWait - 1s);
  EXPECT_EQ(ahead(), 0s);
  lead_for(2s);
  EXPECT_EQ(ahead(), 1h);
}

TEST_F(TheClusterClock, IgnoresAShortJumpOfAllServersOnOneMachine) {
  hear();
  runtime->step_wall_clock(kOneYear);
  peers = {{"b", kOneYear}, {"c", kOneYear}};
  lead_for(10s);
  EXPECT_EQ(ahead(), 0s);
}

TEST_F(TheClusterClock, IsNotMovedBySlowReplies) {
  hear();
  settle(200ms);
  const Instant sent_at = runtime->now();
  const std::uint64_t read = real_time();
  settle(800ms);
  clock.on_reply({"b"}, read, sent_at);
  clock.on_reply({"c"}, read, sent_at);
  clock.follow(runtime->now(), true);
  EXPECT_EQ(ahead(), 0s);
}

TEST_F(TheClusterClock, PassesHalfAsFastUntilTheClocksHaveReachedTheLog) {
  clock.raise(real_time(10s));
  lead_for(10s);
  EXPECT_EQ(ahead(), 5s);
  lead_for(20s);
  EXPECT_EQ(ahead(), 0s);
  clock.raise(real_time(1h));
  lead_for(1min);
  ASSERT_EQ(logger->lines.size(), 2U);
  EXPECT_TRUE(logger->lines[1].contains("passes half as fast"));
}

TEST_F(TheClusterClock, TakesTheLatestTimeOfEntriesThatGoBack) {
  const std::int64_t seconds = runtime->wall_clock().unix_seconds;
  for (const WallTime time : {WallTime{seconds + 60}, WallTime{seconds - 60}, WallTime{}}) {
    const EntryBlock block{.entries = {{.index = {1}, .appended_at = time}}, .owners = {}};
    clock.raise(EntryView{std::make_shared<const EntryBlock>(block)});
  }
  hear();
  EXPECT_EQ(ahead(), 60s);
}

TEST_F(TheClusterClock, LimitsAbsurdTimes) {
  clock.on_reply({"b"}, UINT64_MAX, runtime->now());
  clock.on_reply({"c"}, 1, runtime->now());
  clock.follow(runtime->now(), true);
  EXPECT_EQ(ahead(), 0s);
  clock.raise(unix_nanoseconds({.unix_seconds = INT64_MAX}));
  EXPECT_GT(ahead(), 200 * kOneYear);
}

}  // namespace
}  // namespace proa::driver
