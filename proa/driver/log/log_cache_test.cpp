#include "proa/driver/log/log_cache.hpp"

#include <gtest/gtest.h>

#include "proa/driver/tests/test_support.hpp"

namespace proa::driver {
namespace {

struct CachedLog : ::testing::Test {
  /// The terms of the cached entries.
  std::string terms(std::uint64_t first, std::uint64_t last) const {
    const auto view = cache.view({.first = {first}, .last = {last}});
    if (!view) return "not in memory";
    std::string text;
    view->for_each([&](const Entry& entry) { text += to_string(entry.term) + " "; });
    return text;
  }
  LogCache cache{LogIndex{1}};
};

TEST_F(CachedLog, ReturnsAnyRangeThatWasAppended) {
  cache.append(entries_at(1, {1, 1, 2}));
  cache.append(entries_at(4, {2, 3}));
  EXPECT_EQ(terms(1, 5), "1 1 2 2 3 ");
  EXPECT_EQ(terms(1, 2), "1 1 ");
  EXPECT_EQ(terms(3, 4), "2 2 ");
  EXPECT_EQ(terms(5, 5), "3 ");
  EXPECT_EQ(terms(6, 5), "");
  EXPECT_EQ(terms(5, 6), "not in memory");
}

TEST_F(CachedLog, ReplacesFromWhereTheNewEntriesBegin) {
  cache.append(entries_at(1, {1, 1, 1}));
  cache.append(entries_at(4, {1, 1}));
  cache.append(entries_at(3, {2, 2}));
  EXPECT_EQ(terms(1, 4), "1 1 2 2 ");
  EXPECT_EQ(cache.next_index(), LogIndex{5});
  cache.append(entries_at(1, {3}));
  EXPECT_EQ(terms(1, 1), "3 ");
  EXPECT_EQ(cache.next_index(), LogIndex{2});
}

TEST_F(CachedLog, EvictsTheOldestEntriesButOnlyDurableOnes) {
  cache.append(entries_at(1, {1, 1}));
  cache.append(entries_at(3, {1, 1}));
  cache.append(entries_at(5, {1}));
  cache.evict(LogIndex{3}, 0);
  EXPECT_EQ(cache.first_index(), LogIndex{3});
  EXPECT_EQ(terms(2, 3), "not in memory");
  EXPECT_EQ(terms(3, 5), "1 1 1 ");
  cache.evict(LogIndex{5}, 0);
  EXPECT_EQ(cache.memory_bytes(), 0U);
  EXPECT_EQ(cache.first_index(), cache.next_index());
}

TEST_F(CachedLog, KeepsDurableEntriesUpToItsLimit) {
  cache.append(entries_at(1, {1}));
  const std::size_t of_one = cache.memory_bytes();
  cache.append(entries_at(2, {1}));
  cache.evict(LogIndex{2}, 2 * of_one);
  EXPECT_EQ(cache.first_index(), LogIndex{1});
  cache.evict(LogIndex{2}, 2 * of_one - 1);
  EXPECT_EQ(cache.first_index(), LogIndex{2});
}

TEST_F(CachedLog, CountsTheBytesThatAreNotDurable) {
  cache.append(entries_at(1, {1, 1}));
  const std::size_t of_two = cache.undurable_bytes();
  EXPECT_EQ(of_two, cache.memory_bytes());
  cache.append(entries_at(3, {1, 1}));
  EXPECT_EQ(cache.undurable_bytes(), 2 * of_two);
  cache.persisted(LogIndex{3});
  EXPECT_EQ(cache.undurable_bytes(), of_two);  // a block counts until all of it is on disk
  cache.persisted(LogIndex{4});
  EXPECT_EQ(cache.undurable_bytes(), 0U);
  EXPECT_EQ(cache.memory_bytes(), 2 * of_two);
}

TEST_F(CachedLog, DoesNotCountReplacedEntries) {
  cache.append(entries_at(1, {1, 1}));
  const std::size_t of_two = cache.undurable_bytes();
  cache.append(entries_at(3, {1, 1}));
  cache.append(entries_at(5, {1, 1}));
  cache.persisted(LogIndex{4});
  cache.append(entries_at(3, {2, 2}));  // replaces a durable block and one that is not
  EXPECT_EQ(cache.undurable_bytes(), of_two);
  cache.evict(LogIndex{2}, 0);
  EXPECT_EQ(cache.memory_bytes(), of_two);
  EXPECT_EQ(cache.undurable_bytes(), of_two);
  cache.restart(LogIndex{10});
  EXPECT_EQ(cache.undurable_bytes(), 0U);
}

TEST_F(CachedLog, ContinuesAtTheNewIndexAfterARestart) {
  cache.append(entries_at(1, {1, 1}));
  cache.restart(LogIndex{10});
  EXPECT_EQ(cache.memory_bytes(), 0U);
  cache.append(entries_at(10, {4}));
  EXPECT_EQ(terms(10, 10), "4 ");
}

TEST_F(CachedLog, ReleasesOnlyDurableEntriesThatNoServerWaitsFor) {
  for (std::uint64_t index = 1; index <= 10'000; ++index)
    cache.append(entries_at(index, {1}));
  cache.persisted({100});
  cache.release({50});
  EXPECT_EQ(cache.first_index(), LogIndex{51});
  cache.release({10'000});
  EXPECT_EQ(cache.first_index(), LogIndex{101});
  cache.persisted({10'000});
  cache.release({10'000});
  EXPECT_LE(cache.memory_bytes(), LogCache::kUnneededBytesMax);
  EXPECT_EQ(terms(9'999, 10'000), "1 1 ");
}

}  // namespace
}  // namespace proa::driver
