#include "server/replica/read_index_batcher.hpp"

#include <gtest/gtest.h>

#include "proa/testing/sim/sim_runtime.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;
using ::proa::testing::Scheduler;
using ::proa::testing::SimRuntime;
/// Number of the read and the index it got; 0 for an error.
using Answers = std::vector<std::pair<int, std::uint64_t>>;

struct ReadIndexBatcherTest : ::testing::Test {
  void request(int read) {
    Fn<void()> task = [this, read] {
      batcher->request([this, read](Result<LogIndex> index) {
        answers.emplace_back(read, index ? index->value : 0);
      });
    };
    runtime->run_on_loop(task);
  }
  void settle() {
    while (scheduler.run_next()) {
    }
  }
  /// Answers a first read after this time.
  void begin_with(Duration round_trip) {
    request(0);
    scheduler.after(round_trip, 0, [] {});
    settle();
    answer(0, LogIndex{1});
    calls.clear();
    answers.clear();
  }
  void answer(std::size_t call, Result<LogIndex> index) {
    Fn<void()> task = [&] { std::exchange(calls[call], {})(std::move(index)); };
    runtime->run_on_loop(task);
    settle();
  }

  Scheduler scheduler{1};
  std::shared_ptr<SimRuntime> runtime =
      std::make_shared<SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{}, 1);
  std::vector<ReadIndexBatcher::Done> calls = {};  ///< of the source, in their order
  Answers answers = {};
  Instant asked_at = {};  ///< the source last
  std::shared_ptr<ReadIndexBatcher> batcher =
      std::make_shared<ReadIndexBatcher>(runtime, [this](ReadIndexBatcher::Done done) {
        asked_at = runtime->now();
        calls.push_back(std::move(done));
      });
};

TEST_F(ReadIndexBatcherTest, ReadsThatArriveTogetherShareOneIndex) {
  request(1);
  request(2);
  settle();
  ASSERT_EQ(calls.size(), 1U);
  answer(0, LogIndex{7});
  EXPECT_EQ(answers, (Answers{{1, 7}, {2, 7}}));
}

// The first index may be older than a write that was acknowledged before the second read arrived.
TEST_F(ReadIndexBatcherTest, ReadsThatArriveDuringARoundShareTheNext) {
  request(1);
  settle();
  request(2);
  request(3);
  settle();
  ASSERT_EQ(calls.size(), 1U);
  answer(0, LogIndex{7});
  EXPECT_EQ(answers, (Answers{{1, 7}}));
  ASSERT_EQ(calls.size(), 2U);
  answer(1, LogIndex{9});
  EXPECT_EQ(answers, (Answers{{1, 7}, {2, 9}, {3, 9}}));
}

TEST_F(ReadIndexBatcherTest, TheNextRoundWaitsForHalfOfTheCallersButNotLong) {
  for (const int callers_that_return : {1, 2}) {
    calls.clear();
    for (int read = 0; read < 4; ++read)
      request(read);
    settle();
    ASSERT_EQ(calls.size(), 1U);
    Fn<void()> task = [&] {
      std::exchange(calls[0], {})(LogIndex{7});
      for (int read = 0; read < callers_that_return; ++read)
        batcher->request([](const Result<LogIndex>&) {});
    };
    runtime->run_on_loop(task);
    const Instant answered = runtime->now();
    settle();
    ASSERT_EQ(calls.size(), 2U);
    const bool has_waited = asked_at - answered >= ReadIndexBatcher::kPauseMax;
    EXPECT_EQ(has_waited, callers_that_return == 1);
    answer(1, LogIndex{8});
  }
}

TEST_F(ReadIndexBatcherTest, RoundsOverlapBetweenDistantServers) {
  begin_with(160ms);
  request(1);
  settle();
  const Instant first = asked_at;
  request(2);
  request(3);
  settle();
  ASSERT_EQ(calls.size(), 2U);
  EXPECT_GT(asked_at - first, 9ms);
  EXPECT_LT(asked_at - first, 11ms);
  request(4);
  answer(1, LogIndex{9});
  answer(0, LogIndex{7});
  EXPECT_EQ(answers, (Answers{{2, 9}, {3, 9}, {1, 7}}));
  answer(2, LogIndex{11});
  EXPECT_EQ(answers.back(), (Answers::value_type{4, 11}));
}

TEST_F(ReadIndexBatcherTest, OnlyALimitedNumberOfRoundsOverlap) {
  begin_with(160ms);
  for (int read = 0; read < 30; ++read) {
    request(read);
    settle();
  }
  EXPECT_EQ(calls.size(), ReadIndexBatcher::kRoundsPerTrip + 1);
  answer(0, LogIndex{7});
  EXPECT_EQ(calls.size(), ReadIndexBatcher::kRoundsPerTrip + 2);
}

TEST_F(ReadIndexBatcherTest, RoundsDoNotOverlapBetweenNearServers) {
  begin_with(500us);
  for (int read = 0; read < 2; ++read) {
    request(read);
    settle();
  }
  EXPECT_EQ(calls.size(), 1U);
}

TEST_F(ReadIndexBatcherTest, AnErrorFailsEveryReadThatSharesTheRequest) {
  request(1);
  request(2);
  settle();
  answer(0, fail(Errc::not_leader, "no"));
  EXPECT_EQ(answers, (Answers{{1, 0}, {2, 0}}));
}

}  // namespace
}  // namespace proa::server
