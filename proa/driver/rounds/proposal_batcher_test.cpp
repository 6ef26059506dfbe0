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
  ProposalBatcher batcher{RoundSizes{}};
  static constexpr std::size_t kFull = RoundSizes{}.round_commands;
  Instant now{1s};
  LogIndex last{};
};

TEST_F(RoundsOfALeader, BeginWithTheFirstProposal) { EXPECT_EQ(batcher.proposals_min(now), 1U); }

TEST_F(RoundsOfALeader, AreOneAtATimeUnlessAFullOneWaits) {
  batcher.on_round(now, 1, {7});
  batcher.on_committed(now, {6});
  EXPECT_EQ(batcher.proposals_min(now), kFull);
  EXPECT_EQ(batcher.proposals_min(now, RoundSizes{}.round_bytes - 1), kFull);
  EXPECT_EQ(batcher.proposals_min(now, RoundSizes{}.round_bytes), 1U);
  EXPECT_EQ(batcher.wait_ends(), Instant::never());
  batcher.on_committed(now, {7});
  EXPECT_EQ(batcher.proposals_min(now), 1U);
}

TEST_F(RoundsOfALeader, TakeAllProposalsButHalfOfTwoFullRounds) {
  EXPECT_EQ(batcher.proposals_max(2 * kFull - 1), SIZE_MAX);
  EXPECT_EQ(batcher.proposals_max(6 * kFull), 3 * kFull);
  batcher.on_round(now, 3 * kFull, {3 * kFull});
  EXPECT_EQ(batcher.proposals_max(3 * kFull), SIZE_MAX);
}

TEST_F(RoundsOfALeader, WaitAShortTimeForAsManyCommandsAsTheLastRoundHad) {
  round(5, 2ms);
  EXPECT_EQ(batcher.proposals_min(now), 5U);
  EXPECT_EQ(batcher.wait_ends(), now + 1ms) << "half a round";
  EXPECT_EQ(batcher.proposals_min(now + 1ms), 1U);
}

// Otherwise two groups of callers would take turns for good.
TEST_F(RoundsOfALeader, WaitForThemBeyondTheProposalsThatWaitAlready) {
  batcher.on_round(now, 100, {100});
  batcher.on_committed(now + 2ms, {100}, 156);
  EXPECT_EQ(batcher.proposals_min(now + 2ms), 256U);
  EXPECT_EQ(batcher.wait_ends(), now + 3ms);
}

TEST_F(RoundsOfALeader, PauseOnlyShortlyAfterAVeryLargeRound) {
  round(50'000, 1s);
  EXPECT_EQ(batcher.wait_ends(), now + ProposalBatcher::kPauseMax);
  EXPECT_EQ(batcher.proposals_min(now), kFull);
  EXPECT_EQ(batcher.proposals_min(now, RoundSizes{}.round_bytes), 1U);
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

TEST_F(RoundsOfALeader, OverlapEverySixteenthOfADistantRoundTrip) {
  batcher.set_round_trip(32ms);
  round(1, 33ms);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.wait_ends(), now + 2ms);
  EXPECT_EQ(batcher.proposals_min(now + 1999us), kFull);
  EXPECT_EQ(batcher.proposals_min(now + 2ms), 1U);
  batcher.on_round(now + 3ms, 1, last + 2);
  EXPECT_EQ(batcher.wait_ends(), now + 5ms);
}

// A server of hashicorp/raft syncs each request by itself, so further ones would queue up there.
TEST_F(RoundsOfALeader, OverlapNoFasterThanTheDisksWrite) {
  batcher.set_round_trip(32ms);
  for (const auto& [disks, overlap] : {std::pair{64ms, true}, {65ms, false}, {5ms, true}}) {
    round(1, 32ms + disks);
    batcher.on_round(now, 1, last = last + 1);
    EXPECT_EQ(batcher.wait_ends(), overlap ? now + disks : Instant::never());
  }
}

TEST_F(RoundsOfALeader, DoNotOverlapBetweenNearServers) {
  batcher.set_round_trip(999us);
  round(1, 1ms);
  batcher.on_round(now, 1, last + 1);
  EXPECT_EQ(batcher.wait_ends(), Instant::never());
}

TEST_F(RoundsOfALeader, OverlapOnlyUpToTheirLimits) {
  batcher.set_round_trip(32ms);
  round(1, 33ms);
  for (; batcher.proposals_min(now) == 1 && batcher.open() < 100; now = now + 2ms)
    batcher.on_round(now, 1, last = last + 1);
  EXPECT_EQ(batcher.open(), ProposalBatcher::kOpenRoundsMax);

  round(1, 33ms);
  batcher.on_round(now, 1, last + 1, 2 * RoundSizes{}.round_bytes - 1);
  EXPECT_NE(batcher.wait_ends(), Instant::never());
  batcher.on_round(now + 2ms, 1, last + 2, 1);
  EXPECT_EQ(batcher.wait_ends(), Instant::never());
  EXPECT_EQ(batcher.proposals_min(now + 1s, SIZE_MAX), ProposalBatcher::kNoRound);
}

TEST_F(RoundsOfALeader, StartAfreshWhenLeadershipIsLost) {
  batcher.on_round(now, 3, {7});
  batcher.on_lost_leadership();
  EXPECT_EQ(batcher.proposals_min(now), 1U);
}

}  // namespace
}  // namespace proa::driver
