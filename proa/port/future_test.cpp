// Threads that block in Future::get. This program has its own sched_yield, so that a test counts
// the yields of a wait and lets its result arrive during one of them.

#include "proa/port/future.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <functional>
#include <thread>
#include <vector>

namespace {
thread_local const std::function<void()>* on_yield = nullptr;
}

int observed_yield() asm("sched_yield");
int observed_yield() {
  if (on_yield != nullptr) (*on_yield)();
  return static_cast<int>(::syscall(SYS_sched_yield));
}

namespace proa {
namespace {

using future_detail::Stage;
using ::testing::Each;

constexpr int kAfterTheYields = 0;

/// One wait, whose result arrives during the yield with this number, or else once the caller
/// sleeps.
int yields_of_wait(int result_at_yield) {
  std::atomic<Stage> stage = Stage::open;
  const std::jthread completer{[&] {
    while (stage == Stage::open)
      std::this_thread::yield();
    if (stage == Stage::awaited) future_detail::wake_caller(stage);
  }};
  int yields = 0;
  const std::function<void()> count = [&] {
    if (++yields == result_at_yield) stage = Stage::complete;
  };
  on_yield = &count;
  future_detail::wait_for_result(stage);
  on_yield = nullptr;
  EXPECT_EQ(stage, Stage::complete);
  return yields;
}

std::vector<int> yields_of_waits(std::size_t waits, int result_at_yield) {
  std::vector<int> yields(waits);
  for (int& of_one : yields)
    of_one = yields_of_wait(result_at_yield);
  return yields;
}

/// Each thread has its own history of waits.
void on_new_thread(const std::function<void()>& test) { std::thread{test}.join(); }

TEST(BlockedCaller, KeepsYieldingWhileResultsArriveMeanwhile) {
  on_new_thread([] {
    for (int again = 0; again < 5; ++again) {
      EXPECT_THAT(yields_of_waits(7, kAfterTheYields), Each(4));
      EXPECT_EQ(yields_of_wait(2), 2);
    }
  });
}

TEST(BlockedCaller, RarelyYieldsWhileResultsArriveLater) {
  on_new_thread([] {
    EXPECT_THAT(yields_of_waits(8, kAfterTheYields), Each(4));
    EXPECT_THAT(yields_of_waits(8, kAfterTheYields), Each(0));
    EXPECT_EQ(yields_of_wait(kAfterTheYields), 4);
    EXPECT_THAT(yields_of_waits(15, kAfterTheYields), Each(0));
    EXPECT_THAT(yields_of_waits(20, 1), Each(1)) << "the next trial has succeeded";
  });
}

TEST(BlockedCaller, LearnsNothingFromAResultThatIsThereAlready) {
  on_new_thread([] {
    EXPECT_THAT(yields_of_waits(8, kAfterTheYields), Each(4));
    Promise<int> promise{nullptr};
    Future<int> future = promise.future();
    promise.complete(7);
    EXPECT_EQ(future.get().value(), 7);
    EXPECT_EQ(yields_of_wait(kAfterTheYields), 0);
  });
}

std::atomic<int> handled_signals = 0;

TEST(BlockedCaller, SleepsOnAfterASignal) {
  struct sigaction counting = {};
  counting.sa_handler = [](int) { ++handled_signals; };
  struct sigaction before = {};
  ASSERT_EQ(::sigaction(SIGUSR1, &counting, &before), 0);
  std::atomic<Stage> stage = Stage::open;
  std::atomic<bool> may_end = false;
  std::thread caller{[&] {
    future_detail::wait_for_result(stage);
    EXPECT_EQ(stage, Stage::complete);
    may_end.wait(false);  // pthread_kill needs this thread, also if the wait ends too early
  }};
  while (stage != Stage::awaited)
    std::this_thread::yield();
  for (int sent = 0; sent < 1000; ++sent) {
    EXPECT_EQ(::pthread_kill(caller.native_handle(), SIGUSR1), 0);
    std::this_thread::yield();
  }
  future_detail::wake_caller(stage);
  may_end = true;
  may_end.notify_one();
  caller.join();
  EXPECT_GT(handled_signals, 0);
  EXPECT_EQ(::sigaction(SIGUSR1, &before, nullptr), 0);
}

/// Each result is the cause of the next one, so it arrives at any point of its wait.
TEST(BlockedCaller, GetsEachResultOfARingOfThreads) {
  constexpr std::size_t kThreads = 3;
  constexpr std::size_t kResults = 3000;
  std::vector<Promise<std::size_t>> promises;
  std::vector<Future<std::size_t>> futures;
  futures.reserve(kResults);
  for (std::size_t number = 0; number < kResults; ++number)
    futures.push_back(promises.emplace_back(nullptr).future());
  const auto pass_on = [&](std::size_t first) {
    for (std::size_t number = first; number < kResults; number += kThreads) {
      EXPECT_EQ(futures[number].get().value(), number);
      if (number + 1 < kResults) promises[number + 1].complete(number + 1);
    }
  };
  std::vector<std::jthread> threads(kThreads);
  for (std::size_t first = 0; first < kThreads; ++first)
    threads[first] = std::jthread{pass_on, first};
  promises.front().complete(std::size_t{0});
}

}  // namespace
}  // namespace proa
