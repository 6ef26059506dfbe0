// What a read of the log does with its files. It holds no lock while it waits for the disk, so the
// log may change meanwhile.

#include <gtest/gtest.h>

#include "proa/store/detail/watched_files_test.hpp"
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

TEST(WalRead, DropsOnlyEntriesFromBeforeTheStartFromThePageCache) {
  Watch watch;
  Wal log{std::make_shared<WatchedFiles>(watch), "/log", {.segment_bytes = 16U << 20, .seed = 1}};
  const SharedBytes mebibyte = bytes_of(std::string(std::size_t{1} << 20, 'x'));
  for (std::uint64_t index = 1; index <= 10; ++index) {
    if (index == 1 || index == 6) {
      ASSERT_TRUE(log.open());
    }
    const NewEntry entry{.index = {index}, .term = {1}, .data = mebibyte};
    ASSERT_TRUE(log.write({.entries = EntryView{wire::encode_block(std::span{&entry, 1})}}));
  }
  EXPECT_EQ(log.read({.first = {1}, .last = {10}}, SIZE_MAX).value().size(), 10U);
  EXPECT_EQ(watch.dropped, "0-2 2-4 ");
}

TEST(WalRead, DropsJoinedBatchesFromThePageCacheInTheSameWay) {
  Watch watch;
  Wal log{std::make_shared<WatchedFiles>(watch), "/log", {.segment_bytes = 16U << 20, .seed = 1}};
  const SharedBytes data = bytes_of(std::string(30'000, 'x'));  // 32 batches in a MiB
  for (std::uint64_t index = 1; index <= 320; ++index) {
    if (index == 1 || index == 161) {
      ASSERT_TRUE(log.open());
    }
    const NewEntry entry{.index = {index}, .term = {1}, .data = data};
    ASSERT_TRUE(log.write({.entries = EntryView{wire::encode_block(std::span{&entry, 1})}}));
  }
  EXPECT_EQ(log.read({.first = {1}, .last = {320}}, SIZE_MAX).value().size(), 320U);
  EXPECT_EQ(watch.dropped, "0-2 2-4 ");
}

}  // namespace
}  // namespace proa
