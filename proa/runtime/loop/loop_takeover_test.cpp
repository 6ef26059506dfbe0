#include "proa/runtime/loop/loop_takeover.hpp"

#include <gtest/gtest.h>

#include <future>
#include <thread>

namespace proa::detail {
namespace {

/// Begins a task as soon as there is a substitute.
void begin_task(LoopTakeover& takeover) {
  while (!takeover.begin_task())
    std::this_thread::yield();
}

// A thread that blocks loses the loop, and gets it back when the other thread blocks.
TEST(TheSubstitute, TakesTheLoopOverFromABlockedTask) {
  LoopTakeover takeover;
  std::promise<void> taken_over;
  std::promise<void> taken_back;
  std::thread second([&] {
    EXPECT_TRUE(takeover.wait_for_loop());
    EXPECT_FALSE(takeover.begin_task());  // the first thread is still blocked
    taken_over.set_value();
    begin_task(takeover);
    taken_back.get_future().wait();
    EXPECT_FALSE(takeover.end_task());
  });

  begin_task(takeover);
  taken_over.get_future().wait();
  EXPECT_FALSE(takeover.end_task());
  EXPECT_TRUE(takeover.wait_for_loop());
  taken_back.set_value();
  second.join();
}

TEST(TheSubstitute, EndsWhenTheLoopStops) {
  LoopTakeover takeover;
  std::thread substitute([&] { EXPECT_FALSE(takeover.wait_for_loop()); });
  takeover.stop();
  substitute.join();
}

}  // namespace
}  // namespace proa::detail
