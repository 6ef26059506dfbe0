#include "proa/runtime/loop/post_queue.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

namespace proa::detail {
namespace {

TEST(PostQueue, WakesALoopThatSleepsOnce) {
  PostQueue queue;
  int wakes = 0;
  const auto wake = [&wakes] { ++wakes; };
  queue.push([] {}, wake);
  EXPECT_EQ(wakes, 0);
  EXPECT_EQ(queue.run(2), 1U);
  ASSERT_TRUE(queue.try_sleep());
  queue.push([] {}, wake);
  queue.push([] {}, wake);
  EXPECT_EQ(wakes, 1);
}

TEST(PostQueueDeathTest, SaysWhatToDoWhenTooManyTasksWait) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto overfill = [] {
    PostQueue queue;
    for (int task = 0; task < (1 << 22); ++task)
      queue.push([] {}, [] {});
  };
  EXPECT_DEATH(overfill(), "tasks wait for the loop.*limit the calls");
}

// A socket or a timer may wake the loop first. If the task then ends the runtime, a wake that is
// still under way would write to a closed file.
TEST(PostQueue, WaitsForAWakeWhoseTaskHasRun) {
  PostQueue queue;
  ASSERT_TRUE(queue.try_sleep());
  std::promise<void> wake_began;
  std::promise<void> task_ran;
  std::atomic<bool> wake_returned = false;
  const auto wake = [&] {
    wake_began.set_value();
    task_ran.get_future().wait();
    wake_returned = true;
  };
  const std::jthread sender{[&] { queue.push([&] { task_ran.set_value(); }, wake); }};
  wake_began.get_future().wait();
  EXPECT_EQ(queue.run(1), 1U);
  queue.wait_for_wakes();
  EXPECT_TRUE(wake_returned);
}

}  // namespace
}  // namespace proa::detail
