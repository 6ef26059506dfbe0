#include "proa/driver/rounds/round_gathering.hpp"

#include <gtest/gtest.h>

namespace proa::driver {
namespace {

struct GatheringOfCallers : ::testing::Test {
  /// Runs a period whose rounds have 100 commands. Returns how many rounds overlap after it.
  unsigned period(std::size_t missed) {
    for (unsigned i = 0; i < RoundGathering::kPeriodRounds; ++i) {
      EXPECT_TRUE(gathering.gathers());
      gathering.on_committed(100, missed);
    }
    unsigned rounds = 0;
    for (; !gathering.gathers() && rounds < 10'000; ++rounds)
      gathering.on_committed(100, 0);
    return rounds;
  }
  RoundGathering gathering;
};

TEST_F(GatheringOfCallers, GoesOnWhileAtMostAQuarterOfTheCommandsMissTheirRound) {
  EXPECT_EQ(period(0), 0U);
  EXPECT_EQ(period(25), 0U);
  EXPECT_EQ(period(26), 16U);
}

TEST_F(GatheringOfCallers, IsTriedLessAndLessOften) {
  for (const unsigned rounds : {16U, 64U, 256U, 1024U, 1024U})
    EXPECT_EQ(period(100), rounds);
}

TEST_F(GatheringOfCallers, ForgetsItsFailuresWhenItWorks) {
  for (const unsigned rounds : {16U, 64U, 256U})
    EXPECT_EQ(period(100), rounds);
  EXPECT_EQ(period(0), 0U);
  EXPECT_EQ(period(100), 16U);
}

}  // namespace
}  // namespace proa::driver
