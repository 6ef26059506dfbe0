#include "server/replica/proposed_writes.hpp"

#include <gtest/gtest.h>

namespace proa::server {
namespace {

using namespace std::chrono_literals;

struct ProposedWritesTest : ::testing::Test {
  ~ProposedWritesTest() override { commit_all(); }

  void write(std::size_t count, std::size_t bytes = 1) {
    std::vector<Write> batch;
    std::vector<Future<Applied>> futures;
    for (std::size_t i = 0; i < count; ++i) {
      batch.push_back(
          {.command = SharedBytes::copy_of(std::vector<std::byte>(bytes)),
           .done = [this](Result<kv::Reply> got) { answers.push_back(std::move(got)); }});
      futures.push_back(promises.emplace_back(nullptr).future());
    }
    status.last_log.index = status.last_log.index + count;
    writes.add(std::move(batch), std::move(futures));
  }
  void commit_one() {
    status.commit_index = next(status.commit_index);
    promises.front().complete(Applied{.response = kv::Reply{kv::Ok{}}});
    promises.pop_front();
  }
  void commit_all() {
    while (!promises.empty())
      commit_one();
  }
  void pass(Duration time) {
    for (const Instant end = now + time; now < end; now = now + 1s)
      writes.check(now, status);
  }

  std::vector<Result<kv::Reply>> answers;
  ProposedWrites writes;
  Status status{.role = Role::leader};
  Instant now = {};
  std::deque<Promise<Applied>> promises;
};

TEST_F(ProposedWritesTest, EndOnceAfterTenSecondsWithoutACommit) {
  write(2);
  write(1);
  commit_one();
  pass(10s);
  EXPECT_EQ(answers.size(), 1U);
  EXPECT_FALSE(writes.is_stalled());
  pass(2s);
  ASSERT_EQ(answers.size(), 3U);
  EXPECT_TRUE(answers[0]);
  EXPECT_EQ(answers[1].error().outcome, Outcome::unknown);
  EXPECT_EQ(answers[2].error().outcome, Outcome::unknown);
  pass(60s);
  EXPECT_TRUE(writes.is_stalled());

  commit_one();
  pass(1s);
  EXPECT_EQ(answers.size(), 3U);
  EXPECT_FALSE(writes.is_stalled());
}

TEST_F(ProposedWritesTest, WaitWhileEarlierOnesAreCommitted) {
  write(10);
  for (std::size_t answered = 0; answered < 10; ++answered) {
    pass(9s);
    EXPECT_EQ(answers.size(), answered);
    commit_one();
  }
}

TEST_F(ProposedWritesTest, WaitLongerIfTheyAreLarge) {
  write(2, 4'000'000);
  pass(18s);
  EXPECT_TRUE(answers.empty());
  pass(1s);
  EXPECT_EQ(answers.size(), 2U);
}

TEST_F(ProposedWritesTest, WaitForTheStateMachine) {
  write(1);
  status.commit_index = status.last_log.index;
  pass(60s);
  EXPECT_TRUE(answers.empty());
}

TEST_F(ProposedWritesTest, AreLeftToTheLimitsOfRaftOnAFollower) {
  write(1);
  pass(12s);
  ASSERT_TRUE(writes.is_stalled());
  status.role = Role::follower;
  write(1);
  pass(60s);
  EXPECT_EQ(answers.size(), 1U);
  EXPECT_FALSE(writes.is_stalled());
}

}  // namespace
}  // namespace proa::server
