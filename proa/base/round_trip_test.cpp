#include "proa/base/detail/round_trip.hpp"

#include <gtest/gtest.h>

namespace proa::detail {
namespace {

using namespace std::chrono_literals;

struct ARoundTrip : ::testing::Test {
  /// Ten answers a second.
  void answers(Duration took, Duration during) {
    for (const Instant end = now + during; now < end; now = now + 100ms)
      trip.add(now - took, now);
  }
  RoundTrip trip;
  Instant now{10s};
};

TEST_F(ARoundTrip, IsZeroUntilTheFirstAnswer) {
  EXPECT_EQ(trip.shortest(), Duration{});
  answers(30ms, 100ms);
  EXPECT_EQ(trip.shortest(), 30ms);
}

TEST_F(ARoundTrip, FollowsAQuickerAnswerAtOnce) {
  answers(30ms, 5s);
  answers(1ms, 100ms);
  EXPECT_EQ(trip.shortest(), 1ms);
}

TEST_F(ARoundTrip, FollowsSlowerAnswersAfterOneToTwoPeriods) {
  answers(1ms, 3 * RoundTrip::kPeriod / 2);
  answers(30ms, RoundTrip::kPeriod);
  EXPECT_EQ(trip.shortest(), 1ms);
  answers(30ms, RoundTrip::kPeriod);
  EXPECT_EQ(trip.shortest(), 30ms);
}

TEST(TheGapBetweenRequests, IsAPartOfADistantRoundTrip) {
  EXPECT_EQ(gap_between(8, 80ms), 10ms);
  EXPECT_EQ(gap_between(8, 1ms), 250us);
  EXPECT_EQ(gap_between(8, 999us), Duration::max());
}

}  // namespace
}  // namespace proa::detail
