#include "server/replica/store_reads.hpp"

#include <gtest/gtest.h>

#include <string>

#include "kv/commands/test_support.hpp"
#include "proa/testing/sim/sim_runtime.hpp"

namespace proa::server {
namespace {

/// `done` gets the name of each answered read, '!' for an error, '?' for an unanswered read, 'E'
/// for events and 'G' for a gap.
struct StoreReadsTest : ::testing::Test {
  StoreReadsTest() {
    // Its reply is just above half a step.
    (*redis)(kv::Words{"set", "k", std::string(StoreReads::kStepBytesMax / 128, 'x')});
    half_step = redis->batch_of(std::vector<kv::Words>(64, {"get", "k"}));
  }
  void in_one_turn(Fn<void()> task) {
    runtime->loop().post(std::move(task));
    while (scheduler.run_next()) {
    }
  }
  void add(const std::string& names, bool is_fast, Read::From from = Read::From::any_store) {
    OpenReads open;
    for (const char name : names) {
      auto note = [this, name](const Result<kv::Replies>& got) { done += got ? name : '!'; };
      open.push_back(
          {.read = {.batch = half_step, .done = note, .is_fast = is_fast, .from = from}});
    }
    reads->answer(std::move(open), [this](const OpenRead&) { done += '?'; });
  }
  void run_step(Result<void> result = {}, Fn<void()> before_its_end = [] {}) {
    ASSERT_EQ(steps.size(), 1U);
    auto step = std::move(std::exchange(steps, {}).front());
    if (result) step.first();
    in_one_turn(std::move(before_its_end));
    in_one_turn([&] { step.second(std::move(result)); });
  }

  ::proa::testing::Scheduler scheduler{1};
  std::shared_ptr<Runtime> runtime = std::make_shared<::proa::testing::SimRuntime>(
      scheduler, ::proa::testing::SimRuntimeOptions{}, 1);
  std::vector<std::pair<Fn<void()>, StoreReads::Done>> steps = {};  ///< on the lane
  std::string done = {};
  std::shared_ptr<kv::TestStore> redis = std::make_shared<kv::TestStore>();
  SharedBytes half_step = {};
  std::shared_ptr<EventRelay> events = std::make_shared<EventRelay>(
      runtime, [this](const kv::Events& passed) { done += passed.has_gap ? 'G' : 'E'; });
  std::shared_ptr<StoreReads> reads =
      std::make_shared<StoreReads>(runtime, std::shared_ptr<const kv::Store>{redis, &redis->store},
                                   events, [this](Fn<void()> task, StoreReads::Done ended) {
                                     steps.emplace_back(std::move(task), std::move(ended));
                                   });
};

TEST_F(StoreReadsTest, TheLoopDoesTheWorkOfOneStepInATurn) {
  in_one_turn([&] { add("abcdef", true); });
  EXPECT_EQ(done, "ab");
  run_step();
  EXPECT_EQ(done, "abcd");
  in_one_turn([&] { add("g", true); });
  run_step();
  EXPECT_EQ(done, "abcdgef");
}

TEST_F(StoreReadsTest, SlowReadsGoToTheLaneAlsoAfterAnError) {
  in_one_turn([&] {
    add("a", false);
    add("b", false);
  });
  run_step(fail(Errc::busy, "too many reads"));
  run_step();
  EXPECT_EQ(done, "!b");
  EXPECT_TRUE(steps.empty());
}

TEST_F(StoreReadsTest, ReadsThatNoClientAwaitsAnyMoreDoNotPileUpBehindALongOne) {
  in_one_turn([&] {
    add("a", false);
    add("b", false);
    runtime->start_timer(runtime->now() + std::chrono::seconds{4}, [&] { add("c", false); });
  });
  EXPECT_EQ(done, "!");
  run_step();
  run_step();
  EXPECT_EQ(done, "!ac");
}

TEST_F(StoreReadsTest, AReadIsNotAnsweredFromAStateThatWasReplaced) {
  redis->reload();
  in_one_turn([&] { add("a", true); });
  EXPECT_EQ(done, "?");
}

TEST_F(StoreReadsTest, AReadFromTheOwnStoreKeepsItsPlaceAmongTheEvents) {
  in_one_turn([&] {
    events->add({});
    add("a", true, Read::From::own_store);
    add("b", false, Read::From::own_store);
    events->add({});
  });
  run_step({}, [&] {
    events->add({});
    add("c", true, Read::From::own_store);
  });
  run_step();
  EXPECT_EQ(done, "EaEbEc");
}

TEST_F(StoreReadsTest, AGapReplacesEventsBeyondTheLimit) {
  const SharedBytes text = SharedBytes::take(std::string(EventRelay::kBytesMax / 64, 'x'));
  in_one_turn([&] {
    events->add({.messages = std::vector<kv::Events::Message>(64, {.text = text})});
    events->add({});
  });
  in_one_turn([&] { events->add({}); });
  EXPECT_EQ(done, "EGE");
}

}  // namespace
}  // namespace proa::server
