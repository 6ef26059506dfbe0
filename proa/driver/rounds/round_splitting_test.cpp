#include "proa/driver/rounds/round_splitting.hpp"

#include <gtest/gtest.h>

#include <string>

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kCommandsMin = 512;

struct SplittingOfRounds : ::testing::Test {
  /// Each caller commits one command.
  void cycle() {
    splitting.on_open(callers);
    const bool splits = splitting.splits();
    const std::size_t rounds = splits ? 2 : 1;
    for (std::size_t round = 0; round < rounds; ++round) {
      const Instant began = now;
      now = now + (splits ? split / 2 : whole);
      splitting.on_committed({.began = began, .commands = callers / rounds}, bytes, now);
    }
  }
  /// A letter for each period: `s` if its rounds are split.
  std::string periods(std::size_t count) {
    std::string ways;
    while (ways.size() < count) {
      ways += splitting.splits() ? 's' : '-';
      for (unsigned at = 0; at < RoundSplitting::kPeriodRounds; ++at)
        cycle();
    }
    return ways;
  }

  RoundSplitting splitting{kCommandsMin};
  std::size_t callers = 1024;
  RoundSplitting::Bytes bytes;
  Duration whole = 4ms;  ///< of a cycle
  Duration split = 3ms;
  Instant now{1s};
};

TEST_F(SplittingOfRounds, IsKeptWhereItCommitsMore) { EXPECT_EQ(periods(12), "-ss-ssss-sss"); }

TEST_F(SplittingOfRounds, IsTriedLessAndLessOftenWhereItCommitsLess) {
  split = 8ms;
  EXPECT_EQ(periods(25), "-s----s----------------s-");
  periods(400);
  const std::string later = periods(RoundSplitting::kPeriodsPerTrialMax + 1);
  EXPECT_NE(later.find('s'), std::string::npos);
  EXPECT_EQ(later.find('s'), later.rfind('s'));
}

TEST_F(SplittingOfRounds, MustGainMoreThanALittle) {
  split = 3900us;
  EXPECT_EQ(periods(6), "-s----");
}

TEST_F(SplittingOfRounds, IsNeverTriedWithFewCallers) {
  callers = kCommandsMin - 1;
  EXPECT_EQ(periods(6), "------");
}

TEST_F(SplittingOfRounds, IsTriedWithFewCallersWhileTheyHaveManyBytesOpen) {
  callers = 2;
  bytes = {.of_round = RoundSplitting::kRoundBytesMax, .open = RoundSplitting::kBytesMin};
  EXPECT_EQ(periods(6), "-ss-ss");
  --bytes.open;
  EXPECT_EQ(periods(4), "s---");
}

TEST_F(SplittingOfRounds, IsNeverTriedForTheBytesOfOneCallerOrOfVeryLargeRounds) {
  callers = 1;
  bytes = {.open = RoundSplitting::kBytesMin};
  EXPECT_EQ(periods(3), "---");
  callers = 16;
  bytes.of_round = RoundSplitting::kRoundBytesMax + 1;
  EXPECT_EQ(periods(3), "---");
}

TEST_F(SplittingOfRounds, IsNotTriedAfterABurstOfBytes) {
  callers = 16;
  bytes.open = RoundSplitting::kBytesMin;
  for (unsigned at = 0; at < RoundSplitting::kPeriodRounds / 2; ++at)
    cycle();
  bytes = {};
  EXPECT_EQ(periods(3), "---");
}

TEST_F(SplittingOfRounds, EndsWhenTheCallersLeave) {
  periods(30);
  callers = 16;
  EXPECT_EQ(periods(4), "s---");
  EXPECT_EQ(splitting.load(), 16U);
}

TEST_F(SplittingOfRounds, LosesATrialInWhichFewerCommandsAreOpen) {
  EXPECT_EQ(periods(1), "-");
  callers = kCommandsMin - 2;
  EXPECT_EQ(periods(1), "s");
  callers = 1024;
  EXPECT_EQ(periods(4), "----");
}

TEST_F(SplittingOfRounds, EndsWithoutATrialWhenTheSyncsBecomeSlow) {
  periods(30);
  whole = 20ms;
  split = 40ms;
  EXPECT_EQ(periods(6), "s-s---");
}

TEST_F(SplittingOfRounds, IsNotEndedByAPauseOfTheCallers) {
  periods(30);
  now = now + 1min;
  EXPECT_EQ(periods(3), "sss");
}

}  // namespace
}  // namespace proa::driver
