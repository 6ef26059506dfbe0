#include <gtest/gtest.h>

#include <string>

#include "kv/level1/test_support.hpp"

// Transactions that watch keys. As in Redis, one runs only if no client has changed the key since
// WATCH, even if its value is the same again.

namespace proa::kv {
namespace {

constexpr WallTime watch_second(std::int64_t number) { return {.unix_seconds = number}; }

class WatchedKeys : public ::testing::Test {
 public:
  WatchedKeys() { run(ExpireCommand{}); }

  Reply run(const Command& command, std::int64_t at = 100) {
    return apply(store, command, LogIndex{++index}, watch_second(at));
  }
  void set(std::string_view key, Expiry expiry = {}) {
    run(SetCommand{.key = view_of(key), .value = view_of("v"), .expiry = expiry});
  }
  void remove(std::string_view key) { run(DeleteCommand{.keys = {view_of(key)}}); }
  void watch(const std::string& key = "k") {
    version = std::get<std::int64_t>(ask(store, QueryKind::modified, {key}));
  }
  bool executes(std::int64_t at = 100) {
    const Reply reply =
        run(TransactionCommand{.watched = {{.key = view_of("k"), .version = version}}}, at);
    return reply != Reply{Nil{}};
  }

  Store store;
  std::uint64_t index = 0;
  std::int64_t version = 0;
};

TEST_F(WatchedKeys, CountAsChangedAfterTheRestoreOfABackup) {
  for (const bool exists : {false, true}) {
    if (exists) set("k");
    watch();
    const std::string backup = snapshot_of(store);
    StringSource source{backup};
    ASSERT_TRUE(store.restore_at(source, kClockMax, LogIndex{++index}));
    EXPECT_FALSE(executes());
    watch();
    EXPECT_TRUE(executes());
  }
}

TEST_F(WatchedKeys, LetATransactionRunIfTheyAreUnchanged) {
  watch();
  set("another");
  remove("another");
  EXPECT_TRUE(executes());
  set("k");
  watch();
  EXPECT_EQ(version, static_cast<std::int64_t>(index));
  set("another");
  EXPECT_TRUE(executes());
}

TEST_F(WatchedKeys, StopATransactionIfTheyAreSetOrDeleted) {
  watch();
  set("k");
  EXPECT_FALSE(executes());
  watch();
  set("k");
  EXPECT_FALSE(executes());
  watch();
  remove("k");
  EXPECT_FALSE(executes());
}

TEST_F(WatchedKeys, StopATransactionIfTheyAreSetAndDeletedAgain) {
  for (const Command& removal :
       {Command{DeleteCommand{.keys = {view_of("k")}}}, Command{FlushCommand{}},
        Command{RenameCommand{.from = view_of("k"), .to = view_of("l")}},
        Command{SetDeadlineCommand{.key = view_of("k"), .expiry = {.kind = ExpiryKind::at}}}}) {
    watch();
    set("k");
    run(removal);
    EXPECT_FALSE(executes()) << removal.index();
    watch();
    EXPECT_TRUE(executes()) << removal.index();
  }
  watch();
  set("k", {.kind = ExpiryKind::at, .milliseconds = 1});
  EXPECT_FALSE(executes());
}

TEST_F(WatchedKeys, StopATransactionIfTheyExpire) {
  set("k", {.kind = ExpiryKind::after, .milliseconds = 5000});
  watch();
  EXPECT_TRUE(executes(104));
  EXPECT_FALSE(executes(105));

  watch();
  set("k", {.kind = ExpiryKind::after, .milliseconds = 5000});
  EXPECT_FALSE(executes(200));
}

// The memory of an expired key is freed later, which is no change.
TEST_F(WatchedKeys, MayHaveExpiredBefore) {
  const Expiry soon{.kind = ExpiryKind::after, .milliseconds = 1000};
  for (int key = 0; key < 300; ++key)
    set("a" + std::to_string(key), soon);
  set("k", {.kind = ExpiryKind::after, .milliseconds = 1001});
  run(ExpireCommand{}, 200);
  ASSERT_GT(store.key_count(), 17U);
  watch();
  EXPECT_TRUE(executes(200));
  while (store.key_count() > 0)
    run(ExpireCommand{}, 200);
  EXPECT_TRUE(executes(200));
}

// Servers that know only version 1 store no deletions.
TEST(WatchedKey, NeedsAnEntryOfTheLogBeforeTheStoreRemembersDeletions) {
  Store store;
  const Query query{.kind = QueryKind::modified, .keys = {SharedBytes::copy_of("k")}};
  apply(store, SetCommand{.key = view_of("k")}, LogIndex{5});
  EXPECT_EQ(store.answer(query, watch_second(1)), Reply{std::int64_t{5}});
  apply(store, DeleteCommand{.keys = {view_of("k")}}, LogIndex{6});
  EXPECT_EQ(store.answer(query, watch_second(1)), std::nullopt);
  apply(store, ExpireCommand{}, LogIndex{7});
  EXPECT_EQ(store.answer(query, watch_second(1)), Reply{std::int64_t{-6}});
}

}  // namespace
}  // namespace proa::kv
