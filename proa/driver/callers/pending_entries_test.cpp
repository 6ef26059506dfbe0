#include "proa/driver/callers/pending_entries.hpp"

#include <gtest/gtest.h>

#include <string>

namespace proa::driver {
namespace {

struct Entries : ::testing::Test {
  ~Entries() override { complete(entries.take_from({})); }

  void add(std::uint64_t index) {
    Promise<LogIndex> promise{nullptr};
    promise.future().then([](Result<LogIndex>) {});
    entries.add({index}, {1}, std::move(promise));
  }
  /// Completes the callers and returns their indexes.
  static std::string complete(std::vector<PendingEntries::Open> open) {
    std::string indexes;
    for (PendingEntries::Open& at : open) {
      indexes += to_string(at.index) + " ";
      complete_waiter(at.waiter, Applied{.index = at.index});
    }
    return indexes;
  }
  PendingEntries entries;
};

TEST_F(Entries, ReturnsEachCallerOnce) {
  for (const std::uint64_t index : {3U, 4U, 5U})
    add(index);
  EXPECT_EQ(complete(entries.take_up_to({4})), "3 4 ");
  EXPECT_EQ(complete(entries.take_up_to({4})), "");
  EXPECT_EQ(complete(entries.take_up_to({9})), "5 ");
  EXPECT_TRUE(entries.empty());
}

TEST_F(Entries, KnowsWhichEntriesHaveACaller) {
  add(3);
  add(6);
  using Waiting = std::vector<bool>;
  EXPECT_EQ(entries.waiting_in({.first = {3}, .last = {7}}),
            (Waiting{true, false, false, true, false}));
  EXPECT_EQ(entries.waiting_in({.first = {3}, .last = {3}}), Waiting{true});
  EXPECT_EQ(entries.waiting_in({.first = {3}, .last = {4}}), (Waiting{true, false}));
  EXPECT_EQ(entries.waiting_in({.first = {1}, .last = {2}}), Waiting{});
  EXPECT_EQ(entries.waiting_in({.first = {4}, .last = {5}}), Waiting{});
  EXPECT_EQ(entries.waiting_in({.first = {7}, .last = {9}}), Waiting{});
  EXPECT_EQ(entries.waiting_in({.first = {4}, .last = {3}}), Waiting{});
  EXPECT_EQ(complete(entries.take_up_to({5})), "3 ");
  EXPECT_EQ(complete(entries.take_up_to({6})), "6 ");
  EXPECT_TRUE(entries.empty());
}

// A server that leads again may hold callers of its earlier term, whose entries a slow state
// machine has not applied.
TEST_F(Entries, CountsNoEntriesWithoutACaller) {
  add(1);
  add(1'000'000'000'000);
  EXPECT_EQ(entries.size(), 2U);
  EXPECT_EQ(complete(entries.take_up_to({999'999'999'999})), "1 ");
}

TEST_F(Entries, ReturnsTheCallersFromAnIndexOn) {
  for (const std::uint64_t index : {3U, 4U, 5U, 6U})
    add(index);
  EXPECT_EQ(complete(entries.take_from({9})), "");
  EXPECT_EQ(complete(entries.take_from({5})), "5 6 ");
  add(5);
  EXPECT_EQ(complete(entries.take_up_to({5})), "3 4 5 ");
}

TEST_F(Entries, ForgetsTheOldestCallersWhileLaterOnesWait) {
  for (std::uint64_t index = 1; index <= 8; ++index)
    add(index);
  EXPECT_EQ(complete(entries.take_up_to({2})), "1 2 ");
  EXPECT_EQ(entries.size(), 6U);
  EXPECT_EQ(entries.waiting_in({.first = {2}, .last = {3}}), (std::vector<bool>{false, true}));
  EXPECT_EQ(complete(entries.take_up_to({2})), "");
  EXPECT_EQ(complete(entries.take_up_to({5})), "3 4 5 ");
  add(9);
  EXPECT_EQ(complete(entries.take_up_to({6})), "6 ");
  EXPECT_EQ(complete(entries.take_up_to({9})), "7 8 9 ");
  EXPECT_TRUE(entries.empty());
}

TEST_F(Entries, KeepsTheCallersBetweenThoseThatWereTaken) {
  for (std::uint64_t index = 1; index <= 8; ++index)
    add(index);
  EXPECT_EQ(complete(entries.take_up_to({1})), "1 ");
  EXPECT_EQ(complete(entries.take_from({7})), "7 8 ");
  EXPECT_EQ(complete(entries.take_up_to({9})), "2 3 4 5 6 ");
}

TEST_F(Entries, TakesAnyIndexOnceAllCallersAreGone) {
  for (const std::uint64_t index : {3U, 4U, 5U})
    add(index);
  EXPECT_EQ(complete(entries.take_up_to({3})), "3 ");
  EXPECT_EQ(complete(entries.take_from({1})), "4 5 ");
  EXPECT_TRUE(entries.empty());
  EXPECT_TRUE(entries.takes({2}));
}

TEST_F(Entries, ReturnsManyCallersInOrder) {
  std::string expected;
  for (std::uint64_t index = 60; index < 360; ++index) {
    add(index);
    expected += std::to_string(index) + " ";
  }
  EXPECT_EQ(complete(entries.take_up_to({359})), expected);
  for (std::uint64_t index = 360; index < 1000; ++index) {
    add(index);
    EXPECT_EQ(complete(entries.take_up_to({index})), std::to_string(index) + " ");
  }
}

}  // namespace
}  // namespace proa::driver
