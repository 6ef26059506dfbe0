#include "proa/driver/snapshots/snapshot_pause.hpp"

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct SnapshotPauseOfAFollower : PartsOfADriver {
  /// The leader `b` sends a snapshot that ends at this index. This server acknowledges it.
  void acknowledge(std::uint64_t last) {
    const InstallSnapshotRequest request{.term = {2},
                                         .leader = {.id = {"b"}, .address = {"b"}},
                                         .snapshot = {.last = {{2}, {last}}}};
    Respond respond = pause.delaying(request, [this](const Result<Reply>& reply) {
      answers.emplace_back(reply ? "installed" : to_string(reply.error().code));
    });
    respond(Reply{InstallSnapshotReply{.term = {2}, .success = true}});
  }
  void run_for(Duration time) {
    const Instant until = scheduler.now() + time;
    scheduler.at(until, 0, [] {});
    while (scheduler.now() < until && scheduler.run_next()) {
    }
  }

  SnapshotPause pause{runtime, logger};
};

TEST_F(SnapshotPauseOfAFollower, DelaysTheAnswerToASnapshotThatComesAgainAndAgain) {
  logger->is_enabled = true;
  acknowledge(9);
  acknowledge(9);
  EXPECT_EQ(answered(), "installed installed");
  EXPECT_TRUE(logger->lines.empty());
  for (int times = 0; times < 3; ++times) {
    acknowledge(9);
    run_for(SnapshotPause::kPause - 1ms);
    EXPECT_EQ(answered(), "");
    run_for(2ms);
    EXPECT_EQ(answered(), "installed");
  }
  ASSERT_EQ(logger->lines.size(), 1U);
  EXPECT_NE(logger->lines[0].find("b sends the snapshot up to 2/9 again and again"),
            std::string::npos);
}

TEST_F(SnapshotPauseOfAFollower, DelaysNoAnswerToNewerSnapshots) {
  for (std::uint64_t last = 1; last < 10; ++last)
    acknowledge(last);
  EXPECT_EQ(answers.size(), 9U);
}

TEST_F(SnapshotPauseOfAFollower, GivesTheReasonOfARefusalAfterThePause) {
  pause.refuse_next({.code = Errc::corrupt, .detail = "this is no state"});
  acknowledge(9);
  EXPECT_EQ(answered(), "");
  run_for(SnapshotPause::kPause + 1ms);
  EXPECT_EQ(answered(), "corrupt");
  acknowledge(9);
  EXPECT_EQ(answered(), "installed");
}

TEST_F(SnapshotPauseOfAFollower, AnswersAtOnceWhenItIsReleased) {
  for (int times = 0; times < 3; ++times)
    acknowledge(9);
  EXPECT_EQ(answered(), "installed installed");
  pause.release();
  EXPECT_EQ(answered(), "installed");
}

// The answers were lost, and now the leader gives each request up before the pause ends.
TEST_F(SnapshotPauseOfAFollower, AnswersALeaderWithAShorterTimeLimit) {
  for (int times = 0; times < 3; ++times)
    acknowledge(9);
  EXPECT_EQ(answered(), "installed installed");
  run_for(SnapshotPause::kPause / 2);
  acknowledge(9);
  EXPECT_EQ(answered(), "installed installed") << "the one that was held, and the new one";
}

}  // namespace
}  // namespace proa::driver
