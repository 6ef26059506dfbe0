#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "kv/test_entries.hpp"

namespace proa::kv {
namespace {

void add_all_types(TestStore& db) {
  for (const char* const line :
       {"SET s v EX 9", "RPUSH l a b", "SADD t a", "ZADD z 1.5 a", "HSETEX h EX 9 FIELDS 1 f v",
        "XADD x 1 f v", "XGROUP CREATE x g 0", "SET gone v", "DEL gone", "MOVE l 15",
        "CONFIG SET maxmemory 12345678"})
    ASSERT_FALSE(db(line).starts_with('-')) << line;
}

TEST(StoreSnapshot, RestoresAllTypesDatabasesAndSettingsButNotTheCounts) {
  TestStore db;
  add_all_types(db);
  const std::string snapshot = snapshot_of(db.store);
  TestStore other;
  other("SET replaced v");
  const std::uint64_t entries = other.store.figures().entries;
  ASSERT_TRUE(restore_from(other.store, snapshot));
  EXPECT_EQ(snapshot_of(other.store), snapshot);
  EXPECT_EQ(other.digest(), db.digest());
  EXPECT_EQ(other.store.settings()->memory_max, 12345678U);
  EXPECT_EQ(other.store.figures().entries, entries);
  EXPECT_EQ(other.store.restores(), 1U);
  other.context.database = 15;
  EXPECT_EQ(other("LRANGE l 0 -1"), "['a' 'b']");
}

TEST(StoreSnapshot, HoldsValuesThatAreLargerThanABlock) {
  TestStore db;
  db({"SETRANGE", "s", std::to_string(kValueBytesMax + (1 << 20)), "end"});
  Words push = {"RPUSH", "l", std::string(600'000, 'x')};
  push.resize(3000, std::string(200, 'y'));
  db(push);
  db.reload();
  EXPECT_EQ(db("GETRANGE s -3 -1"), "'end'");
  EXPECT_EQ(db("LLEN l"), "2998");
}

TEST(StoreSnapshot, AndADigestHoldNoLaterWrites) {
  TestStore db;
  add_all_types(db);
  db("SETRANGE long 5000 a");
  const std::string before = snapshot_of(db.store);
  const std::uint64_t digest = db.digest();
  const auto taken = db.store.snapshot();
  Fsm::DigestTask task = db.store.digest();
  for (const char* const line : {"SET s w KEEPTTL", "SETRANGE long 9 b", "SADD t b", "PERSIST s",
                                 "XADD x 2 f v", "EXPIRE z 5", "SWAPDB 0 15", "FLUSHALL"})
    db(line);
  StringSink sink;
  ASSERT_TRUE((*taken)->write_to(sink));
  EXPECT_EQ(sink.written, before);
  EXPECT_EQ(task().value(), digest);
}

// The loop may destroy it.
TEST(StoreSnapshot, ThatWasNotWrittenLeavesItsKeysToTheNextEntries) {
  TestStore db;
  Words many = {"MSET"};
  for (int number = 0; number < 200; ++number)
    many.push_back(std::to_string(number));
  db(many);
  auto taken = db.store.snapshot();
  db("FLUSHALL");
  EXPECT_FALSE(db.store.figures().next_deadline);
  taken->reset();
  db("DEL k");
  EXPECT_TRUE(db.store.figures().next_deadline);
  db.as_entry(batch_of_lines({}));
  EXPECT_FALSE(db.store.figures().next_deadline);
}

TEST(StoreSnapshot, IsRefusedWithAnyChangedByteOrIfItIsCutOff) {
  TestStore db;
  add_all_types(db);
  const std::string snapshot = snapshot_of(db.store);
  for (std::size_t at = 0; at < snapshot.size(); ++at) {
    std::string damaged = snapshot;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
    EXPECT_FALSE(restore_from(db.store, damaged)) << "byte " << at;
    EXPECT_FALSE(restore_from(db.store, snapshot.substr(0, at))) << "size " << at;
  }
  EXPECT_EQ(snapshot_of(db.store), snapshot);
}

// A backup comes from outside, and its checksums may be right.
TEST(StoreSnapshot, WithChangedRecordsIsRefusedOrGivesAUsableState) {
  constexpr std::size_t kHeader = 36;
  constexpr std::size_t kBlockHead = 8;
  TestStore db;
  add_all_types(db);
  const std::string good = snapshot_of(db.store);
  std::size_t refused = 0;
  for (std::size_t at = kHeader + kBlockHead; at < good.size() - kBlockHead; ++at) {
    for (const int bit : {0x01, 0x04, 0x80}) {
      std::string bytes = good;
      bytes[at] = static_cast<char>(bytes[at] ^ bit);
      const ByteView all = view_of(bytes);
      const ByteView records = all.first(all.size() - kBlockHead).subspan(kHeader + kBlockHead);
      const auto checksum = little_endian(crc32c(records, crc32c(all.first(kHeader))));
      bytes.replace(kHeader + 4, 4, text_of(checksum));
      bytes.replace(bytes.size() - 4, 4, text_of(checksum));
      if (!restore_from(db.store, bytes)) ++refused;
      db.reload();
    }
  }
  EXPECT_GT(refused, 100U);
}

// So older servers can read it.
TEST(StoreSnapshot, HasTheVersionOfTheEntriesAndRefusesANewerOne) {
  Store store;
  const auto restored_version = [&] {
    EXPECT_TRUE(restore_from(store, snapshot_of(store)));
    return snapshot_of(store).at(8);
  };
  EXPECT_EQ(snapshot_of(store).size(), 28U);
  apply_entry<level1::Reply>(store, oldest_set("k", "v"), 1);
  EXPECT_EQ(restored_version(), 1);
  apply_entry<level1::Reply>(store, old_set("k", "v"), 2);
  EXPECT_EQ(restored_version(), 2);
  ASSERT_TRUE(apply_entry(store, batch_of_lines({}), 3));
  EXPECT_EQ(restored_version(), 3);
  const Error error = restore_from(store, snapshot_of(store).replace(8, 1, "\4")).error();
  EXPECT_EQ(error.code, Errc::unsupported_protocol);
  EXPECT_THAT(error.detail, testing::HasSubstr("version 4"));
}

std::uint64_t digest_after(std::initializer_list<std::string_view> lines) {
  Store store;
  EXPECT_TRUE(apply_entry(store, batch_of_lines(lines)));
  return store.digest()().value();
}

TEST(StoreDigest, DependsOnAllDataButNotOnItsOrder) {
  EXPECT_EQ(digest_after({"MSET b 0 b 2 a 1"}), 4765659491675260347U)
      << "released servers compare this number";
  const std::vector<std::uint64_t> all = {digest_after({}),
                                          digest_after({"MSET a 1 b 2"}),
                                          digest_after({"MSET a 2 b 1"}),
                                          digest_after({"SET a1 \"\""}),
                                          digest_after({"SET a 1"}),
                                          digest_after({"SET a 1 PX 5"}),
                                          digest_after({"SET a 1", "MOVE a 1"}),
                                          digest_after({"SADD a 1"}),
                                          digest_after({"RPUSH a 1"}),
                                          digest_after({"RPUSH a 2"}),
                                          digest_after({"CONFIG SET maxmemory 5"})};
  EXPECT_EQ(std::set(all.begin(), all.end()).size(), all.size());
}

}  // namespace
}  // namespace proa::kv
