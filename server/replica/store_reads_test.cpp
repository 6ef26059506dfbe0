#include "server/replica/store_reads.hpp"

#include <gtest/gtest.h>

#include <string>

#include "kv/level1/test_support.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "server/replica/store_answers.hpp"

namespace proa::server {
namespace {

using ::proa::testing::SimRuntime;

struct StoreReadsTest : ::testing::Test {
  void in_one_turn(Fn<void()> task) {
    runtime->loop().post(std::move(task));
    while (scheduler.run_next()) {
    }
  }
  /// A job that is done adds its name to `done`, and '!' after an error.
  void add(const std::string& names, std::size_t work) {
    in_one_turn([&] {
      for (const char name : names) {
        reads->add({.work_max = work,
                    .read =
                        [this, name](kv::Store::Reader& reader) {
                          read += name;
                          EXPECT_TRUE(reader.answer(query, {}));
                        },
                    .done = [this, name](const Result<void>& ran) { done += ran ? name : '!'; }});
      }
    });
  }
  void run_step(Result<void> result = {}) {
    ASSERT_EQ(steps.size(), 1U);
    auto step = std::move(std::exchange(steps, {}).front());
    if (result) step.first();
    in_one_turn([&] { step.second(std::move(result)); });
  }

  ::proa::testing::Scheduler scheduler{1};
  std::shared_ptr<SimRuntime> runtime =
      std::make_shared<SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{}, 1);
  std::vector<std::pair<Fn<void()>, StoreReads::Done>> steps = {};  ///< on the lane
  std::string read = {};
  std::string done = {};
  kv::Query query = {.kind = kv::QueryKind::matching};  ///< of each job
  std::shared_ptr<kv::Store> store = std::make_shared<kv::Store>();
  std::shared_ptr<StoreReads> reads =
      std::make_shared<StoreReads>(runtime, store, [this](Fn<void()> task, StoreReads::Done ended) {
        steps.emplace_back(std::move(task), std::move(ended));
      });
};

TEST_F(StoreReadsTest, TheLoopDoesTheWorkOfOneStepInATurn) {
  add("abcdef", kStepWorkMax / 2);
  EXPECT_EQ(done, "ab");
  run_step();
  run_step();
  EXPECT_EQ(done, "abcde");
  add("g", kStepWorkMax / 2);
  run_step();
  EXPECT_EQ(done, "abcdegf");
  EXPECT_EQ(read, done);
}

TEST_F(StoreReadsTest, LongJobsGoToTheLaneOneByOneAlsoAfterAnError) {
  add("abc", kStepWorkMax + 1);
  run_step();
  EXPECT_EQ(read, "a");
  run_step(fail(Errc::busy, "too many reads"));
  run_step();
  EXPECT_EQ(done, "a!c");
  EXPECT_TRUE(steps.empty());
}

TEST_F(StoreReadsTest, JobsThatTurnOutToBeShortShareAStep) {
  add("abcdef", kv::work_max_of(query));
  run_step();
  run_step();
  EXPECT_EQ(done, "abcdef");
}

TEST_F(StoreReadsTest, AStepEndsWithTheJobThatReachesItsWorkAndTheOthersKeepTheirOrder) {
  for (std::size_t key = 0; key < kStepWorkMax / 2 / kv::kKeyBytesMax; ++key) {
    const std::string text(kv::kKeyBytesMax, static_cast<char>('a' + key));
    kv::apply(*store, kv::SetCommand{.key = view_of(text), .value = view_of("v")});
  }
  add("abcdef", kv::work_max_of(query));
  run_step();
  add("g", kv::work_max_of(query));
  run_step();
  EXPECT_EQ(done, "abc");
  run_step();
  EXPECT_EQ(read, "abcde");
  run_step(fail(Errc::busy, "too many reads"));
  EXPECT_EQ(done, "abcde!!");
}

}  // namespace
}  // namespace proa::server
