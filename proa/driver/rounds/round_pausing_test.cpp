#include "proa/driver/rounds/round_pausing.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct PausingBeforeRounds : ::testing::Test {
  struct Way {
    std::size_t commands = 0;  ///< of a round
    Duration took = {};        ///< from one commit to the next
  };
  void round() {
    if (pausing.pauses()) pausing.on_pause_ended(pauses_get_all);
    const Way way = pausing.pauses() ? with : without;
    const Instant began = now;
    now = now + way.took;
    pausing.on_committed({.began = began, .commands = way.commands}, now);
  }
  /// A letter for each period: `p` if it has pauses.
  std::string periods(std::size_t count) {
    std::string ways;
    while (ways.size() < count) {
      ways += pausing.pauses() ? 'p' : '-';
      for (unsigned at = 0; at < RoundPausing::kPeriodRounds; ++at)
        round();
    }
    return ways;
  }

  RoundPausing pausing;
  bool pauses_get_all = false;
  Way with = {.commands = 120, .took = 600us};
  Way without = {.commands = 80, .took = 400us};  ///< as many commands in a second
  Instant now{1s};
};

TEST_F(PausingBeforeRounds, NeedsNoTrialWhileThePausesGetAllCallers) {
  pauses_get_all = true;
  EXPECT_EQ(periods(40), std::string(40, 'p'));
}

TEST_F(PausingBeforeRounds, IsRareIfTheCallersDoNotWaitForTheirAnswers) {
  EXPECT_EQ(periods(41), "p--p----p----------------p---------------");
}

TEST_F(PausingBeforeRounds, IsKeptForSlowCallersIfItCommitsMore) {
  with.commands = 144;
  EXPECT_EQ(periods(30), "p-pppp-pppppppppppppppp-pppppp");
}

TEST_F(PausingBeforeRounds, IsNotEndedByOneStall) {
  with.commands = 144;
  periods(8);
  const Way usual = std::exchange(with, {.commands = 144, .took = 10ms});
  round();
  with = usual;
  EXPECT_EQ(periods(8), "pppppppp");
}

TEST_F(PausingBeforeRounds, IsNotJudgedByTheRateOfAnEarlierLoad) {
  without.commands = 1000;
  periods(30);
  pauses_get_all = true;
  periods(30);
  pauses_get_all = false;
  without.commands = 64;
  EXPECT_EQ(periods(6), "p-pppp");
}

TEST_F(PausingBeforeRounds, IsKeptAfterATrialThatGetsAllCallers) {
  periods(30);
  pauses_get_all = true;
  EXPECT_EQ(periods(30), std::string(12, '-') + std::string(18, 'p'));
}

TEST_F(PausingBeforeRounds, IsNotJudgedByFewCommands) {
  with.commands = 32;
  EXPECT_EQ(periods(3), "pp-");
}

TEST_F(PausingBeforeRounds, IsJudgedAfterALimitedNumberOfRounds) {
  with.commands = 2;
  EXPECT_EQ(periods(5), "pppp-");
}

}  // namespace
}  // namespace proa::driver
