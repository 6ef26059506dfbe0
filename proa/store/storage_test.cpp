#include "proa/store/storage.hpp"

#include <gtest/gtest.h>

#include "proa/testing/sim/sim_file_system.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

using testing::SimDisk;
using testing::SimFileSystem;

const std::string kDataDirectory = "/srv/data";

std::shared_ptr<SimDisk> storage_disk(std::uint64_t seed = 1) {
  return std::make_shared<SimDisk>(testing::SimDiskOptions{}, seed);
}

Result<Storage> open_on(const std::shared_ptr<SimDisk>& disk) {
  return open_storage(std::make_shared<SimFileSystem>(disk), kDataDirectory,
                      {.log = {.segment_bytes = WalOptions::kSegmentBytesMin}});
}

void put(const std::shared_ptr<SimDisk>& disk, const std::string& name, std::string_view content) {
  SimFileSystem files(disk);
  ASSERT_TRUE(files.create_directories(kDataDirectory));
  auto file = files.open(kDataDirectory + "/" + name, OpenMode::create);
  ASSERT_TRUE(file);
  ASSERT_TRUE((*file)->truncate(0));
  ASSERT_TRUE((*file)->write_at(0, view_of(content)));
}

/// Names and sizes of all files in the directory, to show that a refused start changes none.
std::string content_of(const std::shared_ptr<SimDisk>& disk) {
  SimFileSystem files(disk);
  std::string found;
  const auto entries = files.list(kDataDirectory);
  if (!entries) return "(missing)";
  for (const DirectoryEntry& entry : *entries) {
    found += entry.name + " ";
    if (entry.is_directory) continue;
    found += std::to_string(
        files.open(kDataDirectory + "/" + entry.name, OpenMode::read).value()->size().value());
  }
  return found;
}

EntryView one_entry(LogIndex index = {1}) {
  const NewEntry entry{.index = index, .term = Term{1}, .data = bytes_of("x")};
  return EntryView{wire::encode_block(std::span{&entry, 1})};
}

TEST(Storage, KeepsAllStoresThroughAPowerCut) {
  const auto disk = storage_disk();
  {
    auto storage = open_on(disk);
    ASSERT_TRUE(storage);
    ASSERT_TRUE(storage->stable->open());
    ASSERT_TRUE(storage->logs->open());
    ASSERT_TRUE(storage->snapshots->open());
    ASSERT_TRUE(
        storage->stable->set(std::vector<KeyValue>{{.key = "term", .value = bytes_of("7")}}));
    ASSERT_TRUE(storage->logs->write({.entries = one_entry()}));
  }
  disk->lose_everything_unsynced();
  auto storage = open_on(disk);
  ASSERT_TRUE(storage) << to_string(storage.error());
  ASSERT_TRUE(storage->stable->open());
  EXPECT_EQ(storage->stable->get("term").value(), bytes_of("7"));
  EXPECT_EQ(storage->logs->open().value().log.entries.last, LogIndex{1});
}

// A crash left an incomplete batch, which open() would cut off.
TEST(Storage, IsInspectedWithoutAChange) {
  const auto disk = storage_disk();
  const auto files = std::make_shared<SimFileSystem>(disk);
  EXPECT_EQ(inspect_storage(files, kDataDirectory).value().last, LogPosition{});
  EXPECT_EQ(content_of(disk), "(missing)");
  std::string segment;
  {
    auto storage = open_on(disk);
    ASSERT_TRUE(storage);
    ASSERT_TRUE(storage->logs->open());
    ASSERT_TRUE(storage->logs->write({.entries = one_entry()}));
    EXPECT_EQ(inspect_storage(files, kDataDirectory).error().code, Errc::busy);
    const auto entries = files->list(kDataDirectory + "/log");
    ASSERT_TRUE(entries);
    for (const DirectoryEntry& entry : *entries)
      if (entry.name.ends_with(".wal")) segment = kDataDirectory + "/log/" + entry.name;
  }
  const auto bytes_of_segment = [&] {
    const auto file = files->open(segment, OpenMode::read).value();
    std::string text(file->size().value(), '\0');
    EXPECT_TRUE(file->read_at(0, std::as_writable_bytes(std::span{text})));
    return text;
  };
  const std::string whole = bytes_of_segment();
  const std::size_t end = (whole.find_last_not_of('\0') / 4096 + 1) * 4096;
  ASSERT_TRUE((*files->open(segment, OpenMode::write))->write_at(end, view_of("torn")));
  const std::string before = content_of(disk) + bytes_of_segment();

  const auto stored = inspect_storage(files, kDataDirectory);
  ASSERT_TRUE(stored) << to_string(stored.error());
  EXPECT_EQ(stored->last, (LogPosition{.term = {1}, .index = {1}}));
  EXPECT_EQ(content_of(disk) + bytes_of_segment(), before);
  EXPECT_NE(before.find("torn"), std::string::npos);
}

// A crash came after a leader's snapshot was durable and before the log began again after it.
TEST(Storage, IsInspectedWithoutALogThatASnapshotHasReplaced) {
  const auto disk = storage_disk();
  const LogPosition received{.term = {2}, .index = {1}};
  {
    auto storage = open_on(disk);
    ASSERT_TRUE(storage);
    ASSERT_TRUE(storage->logs->open());
    ASSERT_TRUE(storage->snapshots->open());
    ASSERT_TRUE(storage->logs->write({.entries = one_entry()}));
    ASSERT_TRUE(storage->logs->write({.entries = one_entry({2})}));
    ASSERT_TRUE(storage->snapshots->create({.last = received}).value()->close());
  }
  const auto stored = inspect_storage(std::make_shared<SimFileSystem>(disk), kDataDirectory);
  ASSERT_TRUE(stored) << to_string(stored.error());
  EXPECT_EQ(stored->last, received);
}

TEST(Storage, StaysLockedWhileAnyStoreExists) {
  const auto disk = storage_disk();
  std::shared_ptr<LogStore> logs;
  {
    auto storage = open_on(disk);
    ASSERT_TRUE(storage);
    logs = storage->logs;
  }
  const std::string before = content_of(disk);
  const auto second = open_on(disk);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::busy);
  EXPECT_NE(second.error().detail.find("in use by another process"), std::string::npos);
  EXPECT_EQ(content_of(disk), before);
  logs.reset();
  EXPECT_TRUE(open_on(disk));
}

TEST(Storage, RefusesADirectoryWithOtherFilesWithoutAChange) {
  for (const std::string name : {"photo.jpg", "raft.db", "stable"}) {
    const auto disk = storage_disk();
    put(disk, name, "precious");
    const std::string before = content_of(disk);
    const auto opened = open_on(disk);
    ASSERT_FALSE(opened) << name;
    EXPECT_EQ(opened.error().code, Errc::invalid_config);
    EXPECT_EQ(opened.error().outcome, Outcome::not_executed);
    EXPECT_EQ(opened.error().detail.contains("hashicorp"), name == "raft.db");
    EXPECT_EQ(content_of(disk), before);
  }
}

TEST(Storage, RefusesANewerFormatAndADamagedMarker) {
  const std::pair<const char*, Errc> cases[] = {
      {"proa data directory, format 2\n", Errc::unsupported_protocol},
      {"proa data directory, format 0\n", Errc::corrupt},
      {"proa data directory, format 1", Errc::corrupt},
      {"proa data directory, format x\n", Errc::corrupt},
      {"", Errc::corrupt}};
  for (const auto& [text, code] : cases) {
    const auto disk = storage_disk();
    put(disk, "proa-format", text);
    const std::string before = content_of(disk);
    const auto opened = open_on(disk);
    ASSERT_FALSE(opened) << text;
    EXPECT_EQ(opened.error().code, code) << text;
    EXPECT_EQ(content_of(disk), before);
  }
}

// Goal: the next start works. Method: cut the power at each operation of the first start.
TEST(Storage, StartsAfterAPowerCutDuringTheFirstStart) {
  for (std::uint64_t crash_at = 1; crash_at < 40; ++crash_at) {
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
      const auto disk = storage_disk(seed);
      {
        const auto files = std::make_shared<SimFileSystem>(disk);
        files->crash_after(crash_at);
        auto storage = open_storage(files, kDataDirectory,
                                    {.log = {.segment_bytes = WalOptions::kSegmentBytesMin}});
        if (storage && storage->stable->open()) (void)storage->logs->open();
      }
      disk->cut_power();
      auto storage = open_on(disk);
      ASSERT_TRUE(storage) << "crash at operation " << crash_at << ", seed " << seed << ": "
                           << to_string(storage.error());
      ASSERT_TRUE(storage->stable->open());
      ASSERT_TRUE(storage->logs->open());
      ASSERT_TRUE(storage->snapshots->open());
    }
  }
}

}  // namespace
}  // namespace proa
