#include "tests/redis/expiring_key_model.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <utility>
#include <vector>

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using testing::Operation;
using testing::Value;
using testing::Verdict;
using Kind = Operation::Kind;

Instant at(Duration time) { return {time}; }

Operation request(Kind kind, Duration called, Duration answered, Value answer) {
  Operation operation{.kind = kind, .answer = std::move(answer), .called = at(called)};
  operation.answered = at(answered);
  return operation;
}
Operation write(Duration called, Duration answered) {
  return request(Kind::write, called, answered, {});
}

TEST(WallClocks, LetAKeyEndAfterItsLifetimeIfTheyAreEqual) {
  const WallClocks clocks{{0s, 0s, 0s}};
  const KeyEnd end = clocks.end_of_key(write(10ms, 12ms), 100ms);
  EXPECT_EQ(end.earliest, at(109ms)) << "the store counts whole milliseconds";
  EXPECT_EQ(end.latest, at(112ms));
}

TEST(WallClocks, MoveTheEndOfAKeyByTheirDifference) {
  const WallClocks clocks{{0s, 1s, -1s}};
  const KeyEnd end = clocks.end_of_key(write(10s, 10s), 5s);
  EXPECT_EQ(end.earliest, at(12999ms));
  EXPECT_EQ(end.latest, at(17s));
}

TEST(WallClocks, MayDelayTheEndOfAKeyIfTheyAreSetBack) {
  WallClocks clocks{{3s}};
  EXPECT_EQ(clocks.set(0, 0s, at(550ms)), -3s);
  const KeyEnd end = clocks.end_of_key(write(500ms, 500ms), 100ms);
  EXPECT_EQ(end.earliest, at(599ms)) << "the cluster follows a step only later";
  EXPECT_EQ(end.latest, at(3600ms));
}

TEST(WallClocks, KnowNoLatestEndOfAKeyWhoseWriteMayComeLater) {
  const WallClocks clocks{{0s}};
  Operation unanswered = write(10ms, 12ms);
  unanswered.answered.reset();
  const KeyEnd end = clocks.end_of_key(unanswered, 100ms);
  EXPECT_EQ(end.earliest, at(109ms));
  EXPECT_EQ(end.latest, Instant::never());
}

/// The deadline d1 passes between 100 and 120 ms, d2 between 200 and 220 ms.
Verdict verdict_on(const std::vector<Operation>& history) {
  const KeyEnds ends = {{"d1", {.earliest = at(100ms), .latest = at(120ms)}},
                        {"d2", {.earliest = at(200ms), .latest = at(220ms)}}};
  return testing::judge(history, ExpiringKeyModel{ends}).verdict;
}

Operation read(Duration called, Duration answered, Value answer) {
  return request(Kind::read, called, answered, std::move(answer));
}
Operation set(Duration called, Value deadline) {
  Operation operation = write(called, called + 1ms);
  operation.input = "a";
  operation.expected = std::move(deadline);
  return operation;
}
/// PEXPIRE, or PERSIST without a deadline.
Operation change_deadline(Duration called, Value deadline, const char* answer) {
  Operation operation = request(Kind::compare_and_set, called, called + 1ms, answer);
  operation.expected = std::move(deadline);
  return operation;
}

TEST(ExpiringKey, ExistsUntilItsDeadline) {
  const Operation written = set(0ms, "d1");
  EXPECT_EQ(verdict_on({written, read(50ms, 51ms, "a"), read(60ms, 61ms, "1")}),
            Verdict::linearizable);
  EXPECT_EQ(verdict_on({written, read(98ms, 99ms, {})}), Verdict::not_linearizable);
  EXPECT_EQ(verdict_on({written, change_deadline(50ms, "d2", "no")}), Verdict::not_linearizable);
}

TEST(ExpiringKey, IsAbsentAfterItsDeadline) {
  const Operation written = set(0ms, "d1");
  EXPECT_EQ(verdict_on({written, read(121ms, 122ms, {})}), Verdict::linearizable);
  EXPECT_EQ(verdict_on({written, read(121ms, 122ms, "a")}), Verdict::not_linearizable);
  EXPECT_EQ(verdict_on({written, read(121ms, 122ms, "1")}), Verdict::not_linearizable);
  EXPECT_EQ(verdict_on({written, change_deadline(121ms, "d2", "yes")}), Verdict::not_linearizable);
}

TEST(ExpiringKey, StaysAbsentOnceAClientFoundItExpired) {
  const Operation written = set(0ms, "d1");
  const Operation expired = read(101ms, 102ms, {});
  EXPECT_EQ(verdict_on({written, expired, read(103ms, 104ms, "a")}), Verdict::not_linearizable);
  EXPECT_EQ(verdict_on({written, expired, set(105ms, {}), read(300ms, 301ms, "a")}),
            Verdict::linearizable);
}

TEST(ExpiringKey, MayExpireBetweenTwoReadsThatOverlap) {
  const Operation written = set(0ms, "d1");
  EXPECT_EQ(verdict_on({written, read(101ms, 110ms, {}), read(102ms, 109ms, "a")}),
            Verdict::linearizable);
}

TEST(ExpiringKey, GetsAnotherDeadline) {
  const std::vector<Operation> history = {set(0ms, "d1"), change_deadline(50ms, "d2", "yes"),
                                          read(150ms, 151ms, "a")};
  EXPECT_EQ(verdict_on(history), Verdict::linearizable);
  std::vector<Operation> longer = history;
  longer.push_back(read(221ms, 222ms, "a"));
  EXPECT_EQ(verdict_on(longer), Verdict::not_linearizable);
}

TEST(ExpiringKey, LosesItsDeadline) {
  const Operation written = set(0ms, "d1");
  const Operation persisted = change_deadline(50ms, {}, "yes");
  EXPECT_EQ(verdict_on({written, persisted, read(300ms, 301ms, "a")}), Verdict::linearizable);
  EXPECT_EQ(verdict_on({written, persisted, read(300ms, 301ms, {})}), Verdict::not_linearizable);
  EXPECT_EQ(verdict_on({written, persisted, change_deadline(60ms, {}, "no")}),
            Verdict::linearizable);
  EXPECT_EQ(verdict_on({written, persisted, change_deadline(60ms, {}, "yes")}),
            Verdict::not_linearizable);
}

TEST(ExpiringKey, MayHaveADeadlineFromARequestWithoutAnAnswer) {
  Operation unanswered = change_deadline(50ms, "d2", "yes");
  unanswered.answered.reset();
  const Operation written = set(0ms, "d1");
  EXPECT_EQ(verdict_on({written, unanswered, read(150ms, 151ms, "a")}), Verdict::linearizable);
  EXPECT_EQ(verdict_on({written, unanswered, read(150ms, 151ms, {})}), Verdict::linearizable);
}

}  // namespace
}  // namespace proa::redis
