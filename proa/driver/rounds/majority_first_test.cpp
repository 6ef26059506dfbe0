#include "proa/driver/rounds/majority_first.hpp"

#include <gtest/gtest.h>

#include <string>

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct TrialsOfMajorityFirst : ::testing::Test {
  TrialsOfMajorityFirst() { round(); }  // the first one is not steady

  void round() {
    const Instant began = now;
    now = now + (technique.is_used(now) ? with : without);
    technique.on_committed({.began = began, .commands = 16}, now, bytes);
  }
  /// A letter for each period: `m` if a majority gets its rounds first.
  std::string periods(std::size_t count) {
    std::string ways;
    while (ways.size() < count) {
      ways += technique.is_used(now) ? 'm' : '-';
      for (unsigned at = 0; at < RoundSizes{}.steady_period_rounds; ++at)
        round();
    }
    return ways;
  }

  MajorityFirst technique{RoundSizes{}};
  Duration with = 300us;  ///< a round
  Duration without = 360us;
  std::size_t bytes = MajorityFirst::kRoundBytesMax;  ///< of a round
  Instant now{1s};
};

TEST_F(TrialsOfMajorityFirst, KeepItWhileItCommitsMore) {
  EXPECT_EQ(periods(12), "-mm-mmmm-mmm");
  with = 355us;
  EXPECT_EQ(periods(4), "mmmm");
  with = 400us;
  EXPECT_EQ(periods(8), "m-m----m");
}

TEST_F(TrialsOfMajorityFirst, BecomeRareIfItGainsLittle) {
  with = 345us;
  EXPECT_EQ(periods(24), "-m----m----------------m");
}

TEST_F(TrialsOfMajorityFirst, DoNotBeginWhileRoundsAreSlow) {
  without = RoundSizes{}.steady_gap;
  EXPECT_EQ(periods(8), "--------");
}

TEST_F(TrialsOfMajorityFirst, LeaveOutTheFirstRoundAfterAnIdleTime) {
  ASSERT_EQ(periods(5), "-mm-m");
  now = now + RoundSizes{}.steady_gap;
  EXPECT_FALSE(technique.is_used(now));
  round();
  EXPECT_TRUE(technique.is_used(now));
}

TEST_F(TrialsOfMajorityFirst, LeaveOutTheRoundAfterALargeOne) {
  ASSERT_EQ(periods(5), "-mm-m");
  ++bytes;
  round();
  EXPECT_FALSE(technique.is_used(now));
}

}  // namespace
}  // namespace proa::driver
