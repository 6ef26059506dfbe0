#include "proa/runtime/loop/turn.hpp"

#include <gtest/gtest.h>

namespace proa::detail {
namespace {

constexpr Turn::Sockets kMoreInput{.handlers = 1};

TEST(Turn, WaitsAgainAfterAPostponedTimerWasCancelled) {
  Turn turn;
  const TimerId timer = turn.timers().start(Instant{}, [] {});
  turn.run(kMoreInput);
  ASSERT_TRUE(turn.must_go_on());

  turn.timers().cancel(timer);
  turn.run({.drained_at = Instant{}});
  EXPECT_FALSE(turn.must_go_on());
}

}  // namespace
}  // namespace proa::detail
