#include "proa/driver/log/slow_writes.hpp"

#include <gtest/gtest.h>

#include "proa/driver/tests/scripted_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct SlowWritesOfALog : ::testing::Test {
  SlowWritesOfALog() { logger->is_enabled = true; }
  /// The lines about a write that begins `after` the start.
  std::size_t lines_after(Duration after, Duration took, std::size_t bytes = 100) {
    logger->lines.clear();
    writes.note({.begun = Instant{} + after, .ended = Instant{} + after + took, .bytes = bytes},
                log);
    return logger->lines.size();
  }
  std::shared_ptr<RecordingLogger> logger = std::make_shared<RecordingLogger>();
  MemoryLogStore log;
  SlowWrites writes{logger, 1000ms};
};

TEST_F(SlowWritesOfALog, AreLoggedWithTheirFigures) {
  EXPECT_EQ(lines_after(0s, 249ms), 0U);
  ASSERT_EQ(lines_after(1s, 412300us), 1U);
  EXPECT_NE(logger->lines[0].find("the log needed 413ms to write and sync 100 bytes; from "
                                  "1s on this server cannot lead"),
            std::string::npos)
      << logger->lines[0];
}

TEST_F(SlowWritesOfALog, AreLoggedOnceAMinuteUnlessTheyGetMuchSlower) {
  EXPECT_EQ(lines_after(1s, 300ms), 1U);
  EXPECT_EQ(lines_after(2s, 599ms), 0U);
  EXPECT_EQ(lines_after(3s, 600ms), 1U);
  EXPECT_EQ(lines_after(62s, 300ms), 0U);
  EXPECT_EQ(lines_after(64s, 300ms), 1U);
}

TEST_F(SlowWritesOfALog, MayTakeLongerIfTheyAreLarge) {
  EXPECT_EQ(lines_after(1s, 2000ms, std::size_t{64} << 20), 0U);
  EXPECT_EQ(lines_after(5s, 2250ms, std::size_t{64} << 20), 1U);
}

TEST_F(SlowWritesOfALog, FollowAChangedElectionTimeout) {
  writes.set_election_timeout(10s);
  EXPECT_EQ(lines_after(1s, 2000ms), 0U);
}

}  // namespace
}  // namespace proa::driver
