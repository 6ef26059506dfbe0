// What a read of the log does with its files. It holds no lock while it waits for the disk, so the
// log may change meanwhile.

#include <gtest/gtest.h>

#include "proa/store/wal.hpp"
#include "proa/testing/sim/sim_file_system.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

struct Watch {
  Fn<void()> before_read = {};  ///< called once
  std::string dropped = {};     ///< from the page cache, as ranges of MiB
};

class WatchedFile final : public File {
 public:
  WatchedFile(std::unique_ptr<File> file, Watch& watch) : file_(std::move(file)), watch_(watch) {}
  Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> buffer) const override {
    if (watch_.before_read) std::exchange(watch_.before_read, {})();
    return file_->read_at(offset, buffer);
  }
  Result<void> write_at(std::uint64_t offset, std::span<const ByteView> pieces) override {
    return file_->write_at(offset, pieces);
  }
  Result<void> sync() override { return file_->sync(); }
  Result<void> truncate(std::uint64_t size) override { return file_->truncate(size); }
  Result<std::uint64_t> size() const override { return file_->size(); }
  const std::string& path() const override { return file_->path(); }
  void drop_from_cache(std::uint64_t offset, std::uint64_t bytes) const override {
    watch_.dropped +=
        std::to_string(offset >> 20) + "-" + std::to_string((offset + bytes) >> 20) + " ";
  }

 private:
  std::unique_ptr<File> file_;
  Watch& watch_;
};

class WatchedFiles final : public FileSystem {
 public:
  explicit WatchedFiles(Watch& watch) : watch_(watch) {}
  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    PROA_TRY(std::unique_ptr<File> file, files_.open(path, mode));
    return std::make_unique<WatchedFile>(std::move(file), watch_);
  }
  Result<bool> exists(const std::string& path) override { return files_.exists(path); }
  Result<void> create_directories(const std::string& path) override {
    return files_.create_directories(path);
  }
  Result<std::vector<DirectoryEntry>> list(const std::string& path) override {
    return files_.list(path);
  }
  Result<void> rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }
  Result<void> remove(const std::string& path) override { return files_.remove(path); }
  Result<void> sync_directory(const std::string& path) override {
    return files_.sync_directory(path);
  }
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    return files_.lock(path);
  }
  std::size_t block_bytes(const std::string& path) override { return files_.block_bytes(path); }

 private:
  testing::SimFileSystem files_{std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1)};
  Watch& watch_;
};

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

}  // namespace
}  // namespace proa
