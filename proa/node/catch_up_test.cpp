#include <string>
#include <utility>

#include "proa/node/detail/cluster_fixture_test.hpp"
#include "proa/testing/sim/sim_streams.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// Goal: a follower that lags catches up while the other servers commit as much as they can.
/// Method: all syncs take the same time, whatever their size. So the follower gains only if it gets
/// more for each sync than a round has.
struct FollowerUnderFullLoad : SimulatedServers {
  struct Load {
    std::size_t callers = 0;
    std::size_t command_bytes = 0;
    std::uint64_t missed = 0;  ///< commands
  };

  void start(const Config& config) {
    found({.adjust = [&](testing::SimClusterOptions& options) {
      options.config = config;
      options.wire = testing::Wire::bytes;
      options.segment_bytes = std::uint64_t{32} << 20;
      options.runtime.inline_percent.fill(0);
      options.disk.sector_bytes = 4096;
      options.disk.sync_min = options.disk.sync_max = 20ms;
    }});
    cluster->streams().options().window_bytes = std::size_t{4} << 20;  // as TCP on Linux
    leader = wait_for_leader();
    add(leader, 1);
  }

  /// Sends again after each answer.
  void call(const SharedBytes& command) {
    if (left == 0) return;
    --left;
    ++open;
    raft(leader).apply(command).then([this, command](const Result<Applied>& applied) {
      EXPECT_TRUE(applied);
      --open;
      call(command);
    });
  }
  void begin(const Load& load, std::uint64_t commands) {
    const SharedBytes command = bytes_of(std::string(load.command_bytes, 'x'));
    left = commands;
    for (std::size_t caller = 0; caller < load.callers; ++caller)
      call(command);
  }

  /// Whether it has all committed entries before twice as many commands as it missed have followed.
  bool catches_up(const Load& load) {
    const std::size_t lagging = follower(leader);
    cluster->crash(lagging, testing::Crash::process);
    const LogIndex before = status(leader).commit_index;
    begin(load, load.missed);
    EXPECT_TRUE(run_until([this] { return open == 0; }));

    cluster->start(lagging);
    EXPECT_TRUE(run_until([&] { return before < status(lagging).last_log.index; }));
    begin(load, 2 * load.missed + load.callers);
    EXPECT_TRUE(run_until([&] {
      return left == 0 || status(leader).commit_index <= status(lagging).last_log.index;
    }));
    const bool had_load = std::exchange(left, 0) > 0;
    EXPECT_TRUE(run_until([this] { return open == 0; }));
    return had_load;
  }

  std::size_t leader = 0;
  std::size_t open = 0;
  std::uint64_t left = 0;  ///< commands that the callers have yet to send
};
INSTANTIATE_TEST_SUITE_P(Seeds, FollowerUnderFullLoad, ::testing::Range<std::uint64_t>(1, 3));

// Each command fills little more than half of a request.
TEST_P(FollowerUnderFullLoad, CatchesUpWithLargeCommands) {
  start({});
  EXPECT_TRUE(catches_up({.callers = 12, .command_bytes = 600'000, .missed = 100}));
}

TEST_P(FollowerUnderFullLoad, CatchesUpWithFewBytesInARequest) {
  Config config;
  config.append_bytes_max = 64 << 10;
  config.tail_cache_bytes_max = 2 << 20;
  start(config);
  EXPECT_TRUE(catches_up({.callers = 64, .command_bytes = 10'000, .missed = 2000}));
}

TEST_P(FollowerUnderFullLoad, CatchesUpWithFewEntriesInARequest) {
  Config config;
  config.append_entries_max = 64;  // the default of hashicorp/raft
  start(config);
  EXPECT_TRUE(catches_up({.callers = 1024, .command_bytes = 16, .missed = 30'000}));
}

}  // namespace
}  // namespace proa
