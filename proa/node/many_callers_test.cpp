
#include "proa/base/detail/recorded_metrics_test.hpp"
#include "proa/driver/turn/round_sizes.hpp"
#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// The callers of two full rounds. Each caller
/// proposes its next command when the last one has completed.
struct ManyCallers : SimulatedServers {
  static constexpr std::size_t kCallers = 2 * driver::RoundSizes{}.round_commands;

  void SetUp() override {
    found({.adjust = [&](testing::SimClusterOptions& options) {
      options.config.metrics = metrics;
      options.config.snapshot_threshold = UINT32_MAX;
      options.segment_bytes = std::uint64_t{1} << 20;
      options.disk.sync_min = options.disk.sync_max = 100us;
    }});
    leader = wait_for_leader();
    for (std::size_t caller = 0; caller < kCallers; ++caller)
      propose();
  }
  void propose() {
    ++open;
    raft(leader).apply(bytes_of(std::int64_t{1})).then([this](const Result<Applied>& applied) {
      --open;
      if (!applied) return;
      EXPECT_EQ(std::any_cast<std::int64_t>(applied->response), ++acknowledged);
      if (!stopped) propose();
    });
  }
  void run_until_two_rounds_are_open() {
    ASSERT_TRUE(run_until([this] {
      const Status now = status(leader);
      return 2 * metrics->last(round_entries) == kCallers &&
             now.last_log.index == now.commit_index + kCallers;
    }));
  }
  void TearDown() override {
    stopped = true;
    EXPECT_TRUE(run_until([this] { return open == 0; }));
    SimulatedServers::TearDown();
  }

  const std::string round_entries{std::string_view{metric::kRoundEntries}};
  std::shared_ptr<RecordedMetrics> metrics = std::make_shared<RecordedMetrics>();
  std::size_t leader = 0;
  std::size_t open = 0;
  std::int64_t acknowledged = 0;
  bool stopped = false;
};
INSTANTIATE_TEST_SUITE_P(Seeds, ManyCallers, ::testing::Values(1, 2, 3));

TEST_P(ManyCallers, AreAllAnsweredWhenTheLoadEndsDuringTwoRounds) {
  run_until_two_rounds_are_open();
  stopped = true;
  ASSERT_TRUE(run_until([this] { return open == 0; }, 50ms));
  add(leader, 1);
  EXPECT_EQ(total(leader), acknowledged + 1);
}

TEST_P(ManyCallers, LoseNoAcknowledgedCommandWithTheLeaderOfTwoRounds) {
  run_until_two_rounds_are_open();
  cut_off(leader);
  ASSERT_TRUE(run_until([this] { return open == 0 && cluster->leader() != leader; }));
  const std::size_t next_leader = wait_for_leader();
  add(next_leader, 1);
  EXPECT_GT(total(next_leader), acknowledged);
  cluster->heal_links();
  EXPECT_TRUE(run_until([&] { return total(leader) == total(next_leader); }));
}

TEST_P(ManyCallers, AreAllAnsweredWhenTheLeaderOfTwoRoundsHandsOver) {
  run_until_two_rounds_are_open();
  ASSERT_TRUE(await(raft(leader).leadership_transfer()));
  ASSERT_TRUE(run_until([this] { return open == 0; }));
  const std::size_t next_leader = wait_for_leader();
  EXPECT_NE(next_leader, leader);
  add(next_leader, 1);
  EXPECT_GT(total(next_leader), acknowledged);
}

TEST_P(ManyCallers, GoOnWhileAServerIsRemovedBetweenTwoRounds) {
  run_until_two_rounds_are_open();
  ASSERT_TRUE(await(raft(leader).remove_server(server(follower(leader)).id, {})));
  const std::int64_t more = acknowledged + 4 * std::int64_t{kCallers};
  EXPECT_TRUE(run_until([&] { return acknowledged > more; }));
  EXPECT_EQ(open, kCallers);
}

}  // namespace
}  // namespace proa
