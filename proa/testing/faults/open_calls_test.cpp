#include "proa/testing/faults/open_calls.hpp"

#include <gtest/gtest.h>

#include "proa/node/detail/fsms_test.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kNewVoter = 2;

/// After 10 s the leader is asked to give a vote to s3, which is down.
struct AddsAVoter {
  explicit AddsAVoter(std::size_t voters)
      : cluster{{.seed = 1, .founders = voters, .make_fsm = [](std::size_t) {
                   return std::make_shared<AddingFsm>();
                 }}} {
    cluster.bootstrap_and_start();
    cluster.crash(kNewVoter, Crash::power);
    run();
    leader = cluster.leader().value_or(0);
    calls.follow({.at = leader, .what = "add_voter of s3", .new_voter = added.id},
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
  AddsAVoter test{1};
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
  AddsAVoter test{1};
  test.run();
  test.cluster.crash(test.leader, Crash::process);
  test.calls.server_crashed(test.leader);
  test.run();
  EXPECT_FALSE(test.result);
  EXPECT_EQ(test.calls.count(), 0U);
}

TEST(OpenCalls, ExpectNoVoteForALostMachineThatAMajorityWouldNeed) {
  AddsAVoter test{1};
  test.cluster.replace(kNewVoter);
  test.run();
  EXPECT_FALSE(test.result);
  EXPECT_EQ(test.calls.count(), 0U);
  EXPECT_EQ(test.calls.describe(), "");
}

TEST(OpenCalls, ExpectAVoteForALostMachineIfAMajorityAnswersWithoutIt) {
  AddsAVoter test{2};
  test.cluster.replace(kNewVoter);
  EXPECT_EQ(test.calls.count(), 1U);
  test.run();
  EXPECT_TRUE(test.result && *test.result);
}

}  // namespace
}  // namespace proa::testing
