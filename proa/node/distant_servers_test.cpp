#include <algorithm>
#include <numeric>
#include <span>
#include <vector>

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRoundTrip = 80ms;

/// Three servers, whose callers do not wait for each other. All times are simulated.
struct DistantServers : SimulatedServers {
  void SetUp() override {
    found({.adjust = [](testing::SimClusterOptions& options) {
      options.wire = testing::Wire::bytes;
      options.config.forward_to_leader = true;
      options.network.delay_min = options.network.delay_max = kRoundTrip / 2;
      options.disk.sync_max = 500us;
    }});
    leader = wait_for_leader();
    add(follower(leader), 1);
    EXPECT_TRUE(await(raft(follower(leader)).read_index()));
    run_for(1s);
  }
  /// Of calls that begin every millisecond.
  template <class Call>
  Duration longest(Call call, int calls = 800) {
    for (int number = 0; number < calls; ++number) {
      ++open;
      call().then([this, began = cluster->scheduler().now()](const auto& result) {
        --open;
        EXPECT_TRUE(result);
        longest_time = std::max(longest_time, cluster->scheduler().now() - began);
      });
      run_for(1ms);
    }
    EXPECT_TRUE(run_until([this] { return open == 0; }));
    return longest_time;
  }
  Duration longest_command(std::size_t at) {
    return longest([&] { return raft(at).apply(bytes_of(std::int64_t{1})); });
  }
  Duration longest_read(std::size_t at) {
    return longest([&] { return raft(at).read_index(); });
  }

  std::size_t leader = 0;
  std::size_t open = 0;
  Duration longest_time = {};
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, DistantServers, ::testing::Range<std::uint64_t>(1, 4));

TEST_P(DistantServers, CommitEachCommandInLittleMoreThanARoundTrip) {
  EXPECT_LT(longest_command(leader), kRoundTrip * 6 / 5);
}

TEST_P(DistantServers, ConfirmEachReadInLittleMoreThanARoundTrip) {
  EXPECT_LT(longest_read(leader), kRoundTrip * 6 / 5);
}

TEST_P(DistantServers, TakeOneMoreRoundTripForACommandOfAFollower) {
  EXPECT_LT(longest_command(follower(leader)), kRoundTrip * 11 / 5);
}

TEST_P(DistantServers, ConfirmAReadOfAFollowerByItsRequest) {
  EXPECT_LT(longest_read(follower(leader)), kRoundTrip * 6 / 5);
}

// No later call begins a turn for them.
TEST_P(DistantServers, SendTheLastReadsOfAFollowerInTime) {
  for (int burst = 0; burst < 5; ++burst)
    EXPECT_LT(longest([&] { return raft(follower(leader)).read_index(); }, 6), kRoundTrip * 6 / 5);
}

TEST_P(DistantServers, SendNoHeartbeatForAReadThatAFollowerConfirms) {
  const ServerId id = server(follower(leader)).id;
  const Term term = status(leader).term;
  EXPECT_LT(longest([&] { return raft(leader).read_index_for(id, term); }), kRoundTrip / 10);
  EXPECT_GE(longest([&] { return raft(leader).read_index_for(id, next(term)); }), kRoundTrip);
}

/// Three servers whose syncs take nearly as long as their round trip.
struct DistantServersWithSlowDisks : SimulatedServers {
  static constexpr Duration kTrip = 2ms;
  static constexpr Duration kSync = 1500us;
  static constexpr Duration kRound = kTrip + kSync;

  void SetUp() override {
    found({.adjust = [](testing::SimClusterOptions& options) {
      options.segment_bytes = std::uint64_t{16} << 20;
      options.runtime.inline_percent.fill(0);
      options.runtime.task_max.fill(10us);
      options.network.delay_min = options.network.delay_max = kTrip / 2;
      options.disk.sync_min = kSync - 50us;
      options.disk.sync_max = kSync + 50us;
    }});
    leader = wait_for_leader();
    run_for(1s);
  }
  void send_commands() {
    for (int number = 0; number < 2000; ++number) {
      ++open;
      auto done = [this, began = cluster->scheduler().now()](const Result<Applied>& applied) {
        EXPECT_TRUE(applied);
        times.push_back(cluster->scheduler().now() - began);
        --open;
      };
      raft(leader).apply(bytes_of(std::int64_t{1})).then(std::move(done));
      run_for(700us);
    }
  }
  /// Of the second half of the commands.
  Duration mean_time() {
    EXPECT_TRUE(run_until([this] { return open == 0; }));
    const std::span later = std::span{times}.last(times.size() / 2);
    return std::reduce(later.begin(), later.end()) / std::ssize(later);
  }

  std::size_t leader = 0;
  std::size_t open = 0;
  std::vector<Duration> times;
};
INSTANTIATE_TEST_SUITE_P(Seeds, DistantServersWithSlowDisks, ::testing::Values(1, 2));

// With one round at a time, a command would wait for half a round.
TEST_P(DistantServersWithSlowDisks, OverlapTheRoundsOfIndependentCallers) {
  send_commands();
  EXPECT_LT(mean_time(), kRound * 14 / 10);
}

}  // namespace
}  // namespace proa
