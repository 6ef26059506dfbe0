#include <set>

#include "proa/base/detail/recorded_metrics_test.hpp"
#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// Three servers that report to one sink.
struct MetricsOfACluster : SimulatedServers {
  void SetUp() override {
    testing::SimClusterOptions options;
    options.seed = GetParam();
    options.config.trailing_logs = 0;
    options.config.metrics = metrics;
    options.runtime.inline_percent.fill(GetParam() % 3 * 50);
    options.runtime.task_max.fill(200us);
    options.make_fsm = [](std::size_t) { return std::make_shared<TextFsm>(); };
    cluster.emplace(std::move(options));
    cluster->bootstrap_and_start();
  }
  void write(std::size_t at) {
    const Result<Applied> done = await(raft(at).apply(bytes_of(std::string_view{"x"})));
    ASSERT_TRUE(done) << to_string(done.error());
  }
  std::shared_ptr<RecordedMetrics> metrics = std::make_shared<RecordedMetrics>();
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, MetricsOfACluster,
                         ::testing::Range<std::uint64_t>(1, 4));

TEST_P(MetricsOfACluster, HaveEveryNameOfTheList) {
  const std::size_t first = wait_for_leader();
  const std::size_t lagging = follower(first);
  cluster->crash(lagging, testing::Crash::process);
  write(first);
  ASSERT_TRUE(await(raft(first).apply(bytes_of(std::string_view{"?"}))));
  ASSERT_TRUE(await(raft(first).barrier()));
  ASSERT_TRUE(await(raft(first).snapshot()));
  write(first);
  cluster->start(lagging);  // the leader must send it the snapshot
  ASSERT_TRUE(run_until([&] { return status(lagging).snapshot.index > LogIndex{}; }));
  run_for(3s);

  cut_off(first);
  ASSERT_TRUE(run_until([&] { return status(first).role != Role::leader; }));

  // The invariants of this cluster allow no restore; driver_restore_test.cpp has its metrics.
  // driver_drafts_test.cpp discards a draft.
  std::set<std::string> reported{"raft.restore", "raft.restoreUserSnapshot",
                                 "proa.draft.discarded_total"};
  for (const std::string& name : metrics->names())
    reported.insert(name.substr(0, name.find('{')));
  for (const MetricInfo& metric : kMetrics)
    EXPECT_TRUE(reported.erase(std::string{metric.name})) << metric.name << " is never reported";
  EXPECT_EQ(reported, std::set<std::string>{}) << "missing in kMetrics";
}

}  // namespace
}  // namespace proa
