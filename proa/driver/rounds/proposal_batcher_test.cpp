#include "proa/driver/rounds/proposal_batcher.hpp"

#include <gtest/gtest.h>

#include <utility>

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct RoundsOfALeader : ::testing::Test {
  /// Runs a round that is committed after `duration`.
  void round(std::size_t commands, Duration duration = 400us) {
    last = last + commands;
    batcher.on_round(now, commands, last);
    now = now + duration;
    batcher.on_committed(now, last);
  }
  /// Runs rounds of four commands. So many commands wait at each commit.
  void period(Duration duration, std::size_t waiting) {
    for (unsigned i = 0; i < RoundGathering::kPeriodRounds; ++i) {
      batcher.pause();
      batcher.on_round(now, 4, last = last + 4);
      now = now + duration;
      batcher.on_committed(now, last, waiting);
    }
  }
  ProposalBatcher batcher{RoundSizes{}};
  Instant now{1s};
  LogIndex last{};
};

TEST_F(RoundsOfALeader, BeginWithTheFirstProposal) { EXPECT_EQ(batcher.proposals_min(now), 1U); }

TEST_F(RoundsOfALeader, AreOneAtATime) {
  batcher.on_round(now, 3, {7});
  EXPECT_EQ(batcher.proposals_min(now), ProposalBatcher::kNoRound);
  batcher.on_committed(now, {6});
  EXPECT_EQ(batcher.proposals_min(now), ProposalBatcher::kNoRound);
  batcher.on_committed(now, {7});
  EXPECT_NE(batcher.proposals_min(now), ProposalBatcher::kNoRound);
}

TEST_F(RoundsOfALeader, WaitAShortTimeForAsManyCommandsAsTheLastRoundHad) {
  round(5, 2ms);
  EXPECT_EQ(batcher.proposals_min(now), 5U);
  EXPECT_EQ(batcher.pause(), now + 1ms) << "half a round";
  EXPECT_EQ(batcher.proposals_min(now + 1ms), 1U);
}

// Otherwise two groups of callers would take turns for good.
TEST_F(RoundsOfALeader, WaitForThemBeyondTheProposalsThatWaitAlready) {
  batcher.on_round(now, 100, {100});
  batcher.on_committed(now + 2ms, {100}, 156);
  EXPECT_EQ(batcher.proposals_min(now + 2ms), 256U);
  EXPECT_EQ(batcher.pause(), now + 3ms);
}

TEST_F(RoundsOfALeader, PauseOnlyShortlyAfterAVeryLargeRound) {
  round(50'000, 1s);
  EXPECT_EQ(batcher.pause(), now + ProposalBatcher::kPauseMax);
}

TEST_F(RoundsOfALeader, DoNotWaitAfterASingleCommand) {
  round(1);
  EXPECT_EQ(batcher.proposals_min(now), 1U);
}

// Two callers would take turns for good.
TEST_F(RoundsOfALeader, WaitAfterASingleCommandIfAnotherOneWaits) {
  batcher.on_round(now, 1, {1});
  batcher.on_committed(now + 2ms, {1}, 1);
  EXPECT_EQ(batcher.proposals_min(now + 2ms), 2U);
}

TEST_F(RoundsOfALeader, StopPausingIfThePausesGetTooFewCommands) {
  for (std::size_t i = 0; i < RoundPausing::kPeriodRounds; ++i) {
    batcher.pause();
    round(100 - i);
  }
  EXPECT_EQ(batcher.proposals_min(now), 1U);

  batcher.on_lost_leadership();
  round(100);
  EXPECT_EQ(batcher.proposals_min(now), 100U);
}

TEST_F(RoundsOfALeader, GoOnPausingIfThePausesGetAllCommands) {
  for (std::size_t i = 0; i < RoundPausing::kPeriodRounds; ++i) {
    batcher.pause();
    round(100);
  }
  EXPECT_EQ(batcher.proposals_min(now), 100U);
}

TEST_F(RoundsOfALeader, AreTwoWithHalfOfTheCommandsEachWhileTheyAreSplit) {
  batcher.on_waiting(900);
  EXPECT_EQ(batcher.proposals_max(), SIZE_MAX);
  for (unsigned i = 0; i < RoundSplitting::kPeriodRounds; ++i)
    round(900);
  EXPECT_EQ(batcher.proposals_max(), 450U);
  EXPECT_EQ(batcher.proposals_min(now), 450U) << "the pause";

  batcher.on_round(now, 450, last + 450);
  EXPECT_EQ(batcher.proposals_min(now), 300U);
  batcher.on_round(now, 450, last + 900);
  EXPECT_EQ(batcher.proposals_min(now), ProposalBatcher::kNoRound);
  batcher.on_committed(now, last + 450);
  EXPECT_EQ(batcher.proposals_min(now), 300U);
  EXPECT_EQ(batcher.pause(), Instant::never()) << "the next commit ends this wait";

  batcher.on_lost_leadership();
  EXPECT_EQ(batcher.proposals_max(), SIZE_MAX);
}

TEST_F(RoundsOfALeader, AreSplitForTheBytesInTheLogAndInTheInboxTogether) {
  constexpr std::size_t kHalf = RoundSplitting::kBytesMin / 2;
  for (unsigned i = 0; i < RoundSplitting::kPeriodRounds; ++i) {
    last = last + 1;
    batcher.on_round(now, 1, last, kHalf);
    batcher.on_waiting(1);
    now = now + 1ms;
    batcher.on_committed(now, last, 1, kHalf);
  }
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.proposals_min(now), 1U);
  EXPECT_EQ(batcher.proposals_max(), 1U);
}

TEST_F(RoundsOfALeader, OverlapEverySixteenthOfADistantRoundTrip) {
  batcher.set_round_trip(32ms);
  round(1, 33ms);
  batcher.on_round(now, 1, last + 1);
  EXPECT_FALSE(batcher.overlaps());
  EXPECT_EQ(batcher.next_overlap(), now + 2ms);
  EXPECT_EQ(batcher.proposals_min(now + 1999us), ProposalBatcher::kNoRound);
  EXPECT_EQ(batcher.proposals_min(now + 2ms), 1U);
  batcher.on_round(now + 3ms, 1, last + 2);
  EXPECT_TRUE(batcher.overlaps());
  EXPECT_EQ(batcher.next_overlap(), now + 5ms);
}

// A server of hashicorp/raft syncs each request by itself, so further ones would queue up there.
TEST_F(RoundsOfALeader, OverlapNoFasterThanTheDisksWrite) {
  batcher.set_round_trip(32ms);
  for (const auto& [disks, overlap] : {std::pair{16ms, true}, {17ms, false}, {5ms, true}}) {
    round(1, 32ms + disks);
    batcher.on_round(now, 1, last = last + 1);
    EXPECT_EQ(batcher.next_overlap(), overlap ? now + disks : Instant::never());
  }
}

TEST_F(RoundsOfALeader, OverlapOnSlowDisksInsteadOfPausingIfCommandsMissThem) {
  batcher.set_round_trip(2ms);
  period(5ms, 4);
  EXPECT_EQ(batcher.proposals_min(now), 1U) << "no pause";
  batcher.on_round(now, 1, last = last + 1);
  EXPECT_EQ(batcher.next_overlap(), now + 3ms);

  batcher.on_lost_leadership();
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, GoOnPausingOnSlowDisksIfFewCommandsMissThem) {
  batcher.set_round_trip(2ms);
  period(5ms, 1);
  EXPECT_EQ(batcher.proposals_min(now), 5U);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, PauseAgainIfTheDisksTakeMoreThanTwoRoundTrips) {
  batcher.set_round_trip(2ms);
  period(6ms, 4);
  EXPECT_EQ(batcher.proposals_min(now), 1U);
  round(4, 6001us);
  EXPECT_EQ(batcher.proposals_min(now), 4U);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, OverlapOnSlowDisksAlsoDuringATrialWithoutThePause) {
  batcher.set_round_trip(2ms);
  for (unsigned i = 0; i < RoundPausing::kPeriodRoundsMax / RoundGathering::kPeriodRounds; ++i)
    period(5ms, 1);
  EXPECT_EQ(batcher.proposals_min(now), 1U);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.next_overlap(), now + 3ms);
}

// Otherwise a disk that is quick at times would keep the callers apart also while it is slow.
TEST_F(RoundsOfALeader, CountNoCommandAsMissedWhileTheyOverlap) {
  batcher.set_round_trip(2ms);
  batcher.on_round(now, 1, last = last + 1);
  for (unsigned i = 0; i < RoundGathering::kPeriodRounds; ++i) {
    batcher.on_round(now, 1, last + 1);
    now = now + 2ms;
    batcher.on_committed(now, std::exchange(last, last + 1), 1);
  }
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, DoNotOverlapBetweenNearServers) {
  batcher.set_round_trip(999us);
  round(1, 1ms);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, CountNoCommandAsMissedBetweenNearServers) {
  period(5ms, 4);
  batcher.set_round_trip(2ms);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, OverlapOnlyUpToTheirLimits) {
  batcher.set_round_trip(32ms);
  round(1, 33ms);
  for (; batcher.proposals_min(now) == 1 && batcher.open() < 100; now = now + 2ms)
    batcher.on_round(now, 1, last = last + 1);
  EXPECT_EQ(batcher.open(), ProposalBatcher::kOpenRoundsMax);

  round(1, 33ms);
  batcher.on_round(now, 1, last + 1, RoundSizes{}.round_bytes - 1);
  EXPECT_NE(batcher.next_overlap(), Instant::never());
  batcher.on_round(now + 2ms, 1, last + 2, 1);
  EXPECT_EQ(batcher.next_overlap(), Instant::never());
}

TEST_F(RoundsOfALeader, StartAfreshWhenLeadershipIsLost) {
  batcher.on_round(now, 3, {7});
  batcher.on_lost_leadership();
  EXPECT_EQ(batcher.proposals_min(now), 1U);
}

}  // namespace
}  // namespace proa::driver
