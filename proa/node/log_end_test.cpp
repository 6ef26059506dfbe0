// Goal: a server that has stopped in order notices that its log has lost its end since.

#include "proa/driver/log/hard_state.hpp"
#include "proa/driver/tests/scripted_test.hpp"
#include "proa/driver/tests/test_support.hpp"
#include "proa/node/detail/failing_stable_test.hpp"
#include "proa/node/detail/memory_servers_test.hpp"
#include "proa/node/recover.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct LogEnd : MemoryServers {
  LogEnd() {
    logger->is_enabled = true;
    nodes["a"].config.logger = logger;
  }
  LogIndex last() { return nodes["a"].logs->open()->log.entries.last; }
  void lose_last_entry() { ASSERT_TRUE(nodes["a"].logs->write({.truncate_from = last()})); }
  Result<std::unique_ptr<Raft>> create(std::shared_ptr<StableStore> stable) {
    const Node& node = nodes["a"];
    return Raft::create(node.config, node.fsm, node.logs, std::move(stable), node.snapshots,
                        std::make_shared<DirectTransport>(
                            network, new_runtime(), DirectTransportOptions{.address = {"a"}}));
  }
  void expect_refusal() {
    const auto raft = create(nodes["a"].stable);
    ASSERT_FALSE(raft);
    EXPECT_EQ(raft.error().code, Errc::corrupt);
    EXPECT_NE(raft.error().detail.find("when this server stopped"), std::string::npos)
        << raft.error().detail;
  }
  bool has_logged(const std::string& part) const {
    return std::ranges::any_of(logger->lines,
                               [&](const std::string& line) { return line.contains(part); });
  }

  std::shared_ptr<driver::RecordingLogger> logger = std::make_shared<driver::RecordingLogger>();
};

TEST_F(LogEnd, IsMissedByEveryStartAfterAShutdown) {
  found("a");
  write("x");
  ASSERT_TRUE(await(nodes["a"].raft->shutdown()));
  lose_last_entry();
  expect_refusal();
  stop("a");
  expect_refusal();
}

TEST_F(LogEnd, ComesFromTheLeaderAfterTheDestructionOfAFollower) {
  nodes["a"].config.election_timeout = nodes["a"].config.heartbeat_timeout = 30s;
  found("abc");
  write("x");
  ASSERT_TRUE(all_hold("x"));
  ASSERT_EQ(nodes["a"].raft->status().role, Role::follower);
  stop("a");
  const LogIndex before = last();
  lose_last_entry();
  start("a");
  EXPECT_TRUE(has_logged("when this server stopped"));
  EXPECT_EQ(driver::load_hard_state(*nodes["a"].stable)->repair_floor.value().index, before);
  EXPECT_TRUE(all_hold("x"));
}

// The lost batch had replaced these entries.
TEST_F(LogEnd, IsMissedInALongerLogOfAnOlderTerm) {
  found("a");
  write("x");
  stop("a");
  ASSERT_TRUE(nodes["a"].logs->write(
      {.truncate_from = LogIndex{2}, .entries = driver::entries_at(2, {1, 1, 1, 1, 1})}));
  expect_refusal();
}

TEST_F(LogEnd, MayBeInASnapshot) {
  found("a");
  write("x");
  ASSERT_TRUE(await(nodes["a"].raft->snapshot()));
  stop("a");
  lose_last_entry();
  start("a");
  EXPECT_TRUE(all_hold("x"));
}

// A crash may come after a leader has replaced the entry.
TEST_F(LogEnd, IsForgottenByAStart) {
  found("a");
  write("x");
  stop("a");
  start("a");
  runtimes.back()->kill();
  stop("a");
  lose_last_entry();
  EXPECT_TRUE(create(nodes["a"].stable));
}

TEST_F(LogEnd, IsGivenUpByARecoveryWithAWarning) {
  found("a");
  write("x");
  write("y");
  stop("a");
  lose_last_entry();
  TextFsm fsm;
  ASSERT_TRUE(
      recover_cluster_with_nonce(nodes["a"].config, fsm, nodes["a"].stores(), voters("a"), 1));
  EXPECT_TRUE(has_logged("the recovery accepts that"));
  start("a");
  EXPECT_TRUE(all_hold("x"));
}

struct LogEndOnAFailingDisk : LogEnd {
  void SetUp() override {
    found("a");
    stop("a");
    auto created = create(stable);
    ASSERT_TRUE(created);
    raft = *std::move(created);
    stable->sets_left = 0;
  }

  std::shared_ptr<FailingStable> stable = std::make_shared<FailingStable>(nodes["a"].stable);
  std::unique_ptr<Raft> raft;
};

TEST_F(LogEndOnAFailingDisk, GivesAWarning) {
  EXPECT_TRUE(await(raft->shutdown()));
  EXPECT_TRUE(has_logged("input/output error"));
}

// The server stops before it hears that its new term was not saved.
TEST_F(LogEndOnAFailingDisk, IsNotNotedBehindAWriteThatFails) {
  runtimes.back()->block_lane_until(Lane::log, scheduler.now() + 10s);
  ASSERT_TRUE(run_until([&] { return raft->status().role == Role::candidate; }));
  EXPECT_TRUE(await(raft->shutdown()));
  EXPECT_EQ(stable->failures, 1);
}

}  // namespace
}  // namespace proa
