#include "proa/testing/faults/open_calls.hpp"

#include <gtest/gtest.h>

#include "proa/node/detail/fsms_test.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kNewVoter = 2;

/// After 10 s the leader is asked to give a vote to s3, which is down.
struct AddsAVoter {
  AddsAVoter()
      : cluster{{.seed = 1, .founders = 1, .make_fsm = [](std::size_t) {
                   return std::make_shared<AddingFsm>();
                 }}} {
    cluster.bootstrap_and_start();
    cluster.crash(kNewVoter, Crash::power);
    run();
    leader = cluster.leader().value_or(0);
    calls.follow({.at = leader, .what = "add_voter of s3"},
                 cluster.raft(leader)->add_voter(added, {}),
                 [this](const Result<LogIndex>& answer) { result = answer; });
  }
  void run() { EXPECT_TRUE(cluster.run_for(10s)) << cluster.invariants().violation().value_or(""); }

  std::optional<Result<LogIndex>> result;
  SimCluster cluster;
  OpenCalls calls{cluster};
  Server added = cluster.server(kNewVoter);
  std::size_t leader = 0;
};

TEST(OpenCalls, NameACallUntilItIsAnswered) {
  AddsAVoter test;
  test.run();
  EXPECT_EQ(test.calls.count(), 1U);
  EXPECT_EQ(test.calls.describe(), "\n  add_voter of s3, called on s1 at 10s");
  test.cluster.start(kNewVoter);
  test.run();
  EXPECT_TRUE(test.result && *test.result);
  EXPECT_EQ(test.calls.count(), 0U);
  EXPECT_EQ(test.calls.describe(), "");
}

TEST(OpenCalls, ExpectNoAnswerFromACrashedProcess) {
  AddsAVoter test;
  test.run();
  test.cluster.crash(test.leader, Crash::process);
  test.calls.server_crashed(test.leader);
  test.run();
  EXPECT_FALSE(test.result);
  EXPECT_EQ(test.calls.count(), 0U);
}

}  // namespace
}  // namespace proa::testing
