// Goal: a run reports no violation for a wait that the keepalive of TCP would end.

#include <gtest/gtest.h>

#include "proa/testing/run.hpp"
#include "tests/sim/oracle_requests.hpp"

namespace proa::sim {
namespace {

using namespace std::chrono_literals;

/// Followers forward changes of the members, and the leader's answers are lost.
struct LostAnswers final : testing::FaultInjector {
  explicit LostAnswers(testing::SimCluster& servers) : cluster(servers), open(servers) {}
  void start() override {}
  void stop() override {}
  void suspend_until(Instant) override {}
  std::size_t open_futures() const override { return open.count(); }

  void forward_changes(bool loses_answers) {
    const std::size_t leader = cluster.leader().value_or(0);
    for (std::size_t at = 0; at < cluster.size(); ++at) {
      if (at == leader) continue;
      if (loses_answers) cluster.cut(leader, at, testing::CutMode::drop);
      // The leader refuses it at once.
      open.follow({.at = at}, cluster.raft(at)->remove_server({"s9"}, LogIndex{1'000'000}),
                  [this](const Result<LogIndex>& done) {
                    if (!done && done.error().outcome == Outcome::unknown) ++unknown;
                  });
    }
    EXPECT_TRUE(cluster.run_for(20ms));
  }

  testing::SimCluster& cluster;
  testing::OpenCalls open;
  int unknown = 0;
};

TEST(HalfOpenConnections, EndForwardedChangesOnceTheFaultsAreOver) {
  Oracle oracle{[](const std::string& what) { ADD_FAILURE() << what; }};
  OracleRequests requests{oracle, 16};
  testing::World world{.orders = {.works = false}, .load = {.clients = 1}};
  world.cluster.servers = 5;
  world.cluster.wire = testing::Wire::bytes;
  world.cluster.config.forward_to_leader = true;
  world.cluster.make_fsm = [&](std::size_t) { return std::make_shared<AppendFsm>(oracle, 0); };
  testing::Run run{world, requests, oracle, {}};
  LostAnswers fault{run.cluster()};
  run.add(fault);
  run.start(false);
  ASSERT_TRUE(run.cluster().run_for(10s));
  fault.forward_changes(false);  // opens the connections
  ASSERT_EQ(fault.open_futures(), 0U);
  fault.forward_changes(true);
  ASSERT_EQ(fault.open_futures(), 4U);

  EXPECT_TRUE(run.heal_and_settle());
  EXPECT_EQ(fault.unknown, 4);
}

}  // namespace
}  // namespace proa::sim
