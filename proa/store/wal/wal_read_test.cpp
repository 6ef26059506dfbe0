// What a read of the log does with its files. It holds no lock while it waits for the disk, so the
// log may change meanwhile.

#include <gtest/gtest.h>

#include "proa/store/format/watched_files_test.hpp"
#include "proa/store/wal.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

class WalInterrupted : public ::testing::Test {
 protected:
  WalInterrupted() { EXPECT_TRUE(log_.open()); }
  void write(std::uint64_t first, std::uint64_t last, Term term) {
    for (std::uint64_t index = first; index <= last; ++index)
      EXPECT_TRUE(log_.write({.entries = command(index, term)}));
  }
  static EntryView command(std::uint64_t index, Term term) {
    const NewEntry entry{.index = LogIndex{index}, .term = term, .data = bytes_of("x")};
    return EntryView{wire::encode_block(std::span{&entry, 1})};
  }
  void prepare_all() {
    while (log_.prepare().value()) {
    }
  }

  Watch watch_;
  Wal log_{std::make_shared<WatchedFiles>(watch_), "/log",
           WalOptions{.segment_bytes = WalOptions::kSegmentBytesMin, .seed = 1}};
};

TEST_F(WalInterrupted, DoesNotMixEntriesFromBeforeAndAfterATruncation) {
  write(1, 100, Term{1});
  watch_.before_read = [this] {
    EXPECT_TRUE(log_.write({.truncate_from = LogIndex{30}, .entries = command(30, Term{2})}));
    write(31, 100, Term{2});
  };
  const auto read = log_.read({.first = LogIndex{1}, .last = LogIndex{100}}, SIZE_MAX);
  ASSERT_TRUE(read) << to_string(read.error());
  EXPECT_EQ(read->front().term, read->back().term);
  EXPECT_LT(read->last_index(), LogIndex{100});
}

// The bytes do not match, but this is not corruption: the entry was removed from the log.
TEST_F(WalInterrupted, TriesAgainIfTheSegmentIsRecycled) {
  write(1, 40, Term{1});
  watch_.before_read = [this] {
    EXPECT_TRUE(log_.truncate_prefix(LogIndex{39}));
    prepare_all();
    write(41, 80, Term{1});
    EXPECT_LT(0U, log_.counters().rolls_into_recycled);
  };
  const auto read = log_.read({.first = LogIndex{1}, .last = LogIndex{1}}, SIZE_MAX);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, Errc::log_not_found);
}

TEST_F(WalInterrupted, JoinsNoBatchesOfASegmentThatIsRecycled) {
  write(1, 40, Term{1});
  watch_.before_read = [this] {
    EXPECT_TRUE(log_.write({.restart_after = LogPosition{}, .entries = command(1, Term{2})}));
    prepare_all();
    write(2, 80, Term{2});
    EXPECT_LT(0U, log_.counters().rolls_into_recycled);
  };
  const auto read = log_.read({.first = LogIndex{1}, .last = LogIndex{10}}, SIZE_MAX);
  ASSERT_TRUE(read) << to_string(read.error());
  EXPECT_EQ(read->size(), 10U);
  read->for_each([](const Entry& entry) { EXPECT_EQ(entry.term, Term{2}); });
}

// Only the same error twice is corruption.
TEST_F(WalInterrupted, TriesAgainAfterSeveralRecycledSegments) {
  write(1, 40, Term{1});
  const auto begin_again = [this] {
    EXPECT_TRUE(log_.write({.restart_after = LogPosition{}, .entries = command(1, Term{1})}));
    prepare_all();
    write(2, 40, Term{1});
    prepare_all();
  };
  watch_.before_read = [this, begin_again] {
    begin_again();
    watch_.before_read = begin_again;
  };
  const auto read = log_.read({.first = LogIndex{1}, .last = LogIndex{1}}, SIZE_MAX);
  ASSERT_TRUE(read) << to_string(read.error());
  EXPECT_FALSE(watch_.before_read);
  EXPECT_LT(0U, log_.counters().rolls_into_recycled);
}

/// Writes each entry in a batch of its own, starts again after half of them, and reads all.
EntryView read_after_a_start(Watch& watch, std::uint64_t count, const std::string& command) {
  Wal log{std::make_shared<WatchedFiles>(watch), "/log", {.segment_bytes = 16U << 20, .seed = 1}};
  const SharedBytes data = bytes_of(command);
  for (std::uint64_t index = 1; index <= count; ++index) {
    if (index == 1 || index == count / 2 + 1) {
      EXPECT_TRUE(log.open());
    }
    const NewEntry entry{.index = {index}, .term = {1}, .data = data};
    EXPECT_TRUE(log.write({.entries = EntryView{wire::encode_block(std::span{&entry, 1})}}));
  }
  return log.read({.first = {1}, .last = {count}}, SIZE_MAX).value();
}

TEST(WalRead, DropsOnlyEntriesFromBeforeTheStartFromThePageCache) {
  Watch watch;
  EXPECT_EQ(read_after_a_start(watch, 10, std::string(std::size_t{1} << 20, 'x')).size(), 10U);
  EXPECT_EQ(watch.dropped, "0-2 2-4 ");
}

TEST(WalRead, DropsJoinedBatchesFromThePageCacheInTheSameWay) {
  Watch watch;
  EXPECT_EQ(read_after_a_start(watch, 320, std::string(30'000, 'x')).size(), 320U);  // 10 MiB
  EXPECT_EQ(watch.dropped, "0-2 2-4 ");
}

TEST(WalRead, JoinsOnlyBatchesOfAtMost32KiB) {
  Watch watch;
  EXPECT_EQ(read_after_a_start(watch, 5, std::string(30'000, 'x')).runs().size(), 2U);
  EXPECT_EQ(read_after_a_start(watch, 5, std::string(33'000, 'x')).runs().size(), 5U);
}

}  // namespace
}  // namespace proa
