#include "proa/testing/sim/scheduler.hpp"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

TEST(Scheduler, RunsEventsInTheOrderOfTheirTimeThenOfTheirScheduling) {
  Scheduler scheduler{1};
  std::string ran;
  scheduler.after(2ms, 0, [&] { ran += 'c'; });
  scheduler.after(1ms, 0, [&] { ran += 'a'; });
  scheduler.after(1ms, 0, [&] { ran += 'b'; });

  while (scheduler.run_next()) {
  }

  EXPECT_EQ(ran, "abc");
  EXPECT_EQ(scheduler.now().since_start, 2ms);
}

// An event may be the last owner of a simulated process, which cancels its next turn when it ends.
TEST(Scheduler, StillWorksWhileItDropsTheEventsThatAreLeft) {
  std::string dropped;
  {
    Scheduler scheduler{1};
    const auto owning = [](auto at_end) {
      return [owned = std::shared_ptr<void>{nullptr, [at_end](void*) { at_end(); }}] {};
    };
    const EventId first = scheduler.after(1ms, 0, owning([&] { dropped += 'a'; }));
    scheduler.after(2ms, 0, owning([&, first] {
                      scheduler.cancel(first);
                      EXPECT_TRUE(scheduler.empty());
                      scheduler.after(1ms, 0, owning([&] { dropped += 'b'; }));
                    }));
  }
  EXPECT_EQ(dropped, "ab");
}

TEST(Scheduler, DoesNotRunWhatWasCancelled) {
  Scheduler scheduler{1};
  std::string ran;
  const EventId cancelled = scheduler.after(1ms, 0, [&] { ran += 'a'; });
  scheduler.cancel(cancelled);
  scheduler.after(1ms, 0, [&] { ran += 'b'; });  // may take the freed place
  scheduler.cancel(cancelled);

  while (scheduler.run_next()) {
  }

  EXPECT_EQ(ran, "b");
  EXPECT_TRUE(scheduler.empty());
}

// Goal: near and far events run in the right order. Method: events schedule others, some at once
// and some far away, and cancel some. Each event must be the earliest one left.
TEST(Scheduler, RunsTheEarliestOfNearAndFarEvents) {
  Scheduler scheduler{5};
  Random random{5};
  std::map<std::pair<Instant, std::uint64_t>, EventId> left;
  std::uint64_t scheduled = 0;
  Fn<void()> schedule_some;
  const auto schedule = [&](Duration delay) {
    const std::pair key{scheduler.now() + delay, ++scheduled};
    left[key] = scheduler.after(delay, 0, [&, key] {
      ASSERT_EQ(left.begin()->first, key);
      left.erase(left.begin());
      schedule_some();
    });
  };
  schedule_some = [&] {
    constexpr Duration kReaches[] = {1ns, 100us, 1ms, 3s};
    for (std::uint64_t more = random.below(3); more > 0 && scheduled < 5000; --more)
      schedule(Duration{static_cast<std::int64_t>(
          random.below(static_cast<std::uint64_t>(kReaches[random.below(4)].count())))});
    if (random.below(10) > 0 || left.empty()) return;
    const auto cancelled =
        std::next(left.begin(), static_cast<std::ptrdiff_t>(random.below(left.size())));
    scheduler.cancel(cancelled->second);
    left.erase(cancelled);
  };
  for (int i = 0; i < 100; ++i)
    schedule(i * 100us);
  while (scheduler.run_next()) {
  }
  EXPECT_TRUE(left.empty());
  EXPECT_GT(scheduled, 1000U);
}

TEST(Scheduler, HashesEqualRunsEqualAndDifferentOnesDifferent) {
  const auto run = [](std::uint32_t tag) {
    Scheduler scheduler{7};
    for (int i = 0; i < 10; ++i) {
      scheduler.after(Duration{static_cast<std::int64_t>(scheduler.random().below(100))}, tag,
                      [] {});
    }
    while (scheduler.run_next()) {
    }
    return scheduler.trace_hash();
  };
  EXPECT_EQ(run(1), run(1));
  EXPECT_NE(run(1), run(2));
}

}  // namespace
}  // namespace proa::testing
