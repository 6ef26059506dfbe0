#include <gtest/gtest.h>

#include <ranges>
#include <string>

#include "kv/test_entries.hpp"

// As in Redis, a transaction runs only if no client has changed a watched key since WATCH, even if
// its value is the same again.

namespace proa::kv {
namespace {

struct WatchingStore : TestStore {
  void run_lines(std::string_view lines) {
    for (const auto line : std::views::split(lines, ','))
      ASSERT_FALSE((*this)(std::string_view{line}).starts_with('-'));
  }
  void watch() { version = std::stoll((*this)("WATCH k").substr(1)); }
  bool executes() {
    const WatchedKey key{.key = "k", .version = version};
    const SharedBytes batch = batch_of_lines({"GET k"}, {&key, 1});
    const Replies::End of_read = as_read(batch).end;
    EXPECT_EQ(as_entry(batch).end, of_read);
    return of_read == Replies::End::done;
  }

  std::int64_t version = 0;
};

TEST(WatchedKeys, StopATransactionOnlyIfTheyHaveChanged) {
  struct Case {
    const char* before = "";
    const char* between = "";
    bool executes = false;
  };
  for (const Case& one : std::initializer_list<Case>{
           {"", "SET other v,DEL other,SREM k x,HDEL k f,LPUSHX k x", true},
           {"SET k v", "SET other v,SETNX k w,SWAPDB 1 2,SWAPDB 0 0,COPY k k DB 1", true},
           {"SADD k x", "SADD k x,SREM k y", true},
           {"XADD k 1 f v", "XGROUP CREATE k g 0", true},
           {"SET other v", "FLUSHALL", true},
           {"", "SET k v"},
           {"SET k v", "SET k v"},
           {"SET k v", "SETBIT k 0 1"},
           {"SADD k x", "SADD k y"},
           {"SADD k x", "EXPIRE k 100"},
           {"SET k v", "DEL k"},
           {"SET k v", "FLUSHDB"},
           {"SET k v", "MOVE k 1"},
           {"SET k v", "SWAPDB 0 1,SWAPDB 0 1"},
           {"SET k v,MOVE k 1", "SWAPDB 0 1,DEL k"},
           {"", "SET k v,DEL k"},
           {"", "RPUSH k x,LPOP k"},
           {"", "SET k v,FLUSHDB"},
           {"", "SET k v,RENAME k other"},
           {"", "SET k v,PEXPIREAT k 1"}}) {
    SCOPED_TRACE(std::string{one.before} + " | " + one.between);
    WatchingStore db;
    db.run_lines(one.before);
    db.watch();
    db.run_lines(one.between);
    EXPECT_EQ(db.executes(), one.executes);
    db.reload();
    EXPECT_EQ(db.executes(), one.executes);
    db.watch();
    EXPECT_TRUE(db.executes());
  }
}

TEST(WatchedKeys, StopATransactionIfTheyOrTheirFieldsExpire) {
  for (const char* const lines : {"SET k v PX 5", "HSET k a 1 b 2,HPEXPIRE k 5 FIELDS 1 a"}) {
    WatchingStore db;
    db.run_lines(lines);
    db.watch();
    db.pass(4);
    EXPECT_TRUE(db.executes());
    db.pass(1);
    EXPECT_FALSE(db.executes());
  }
}

TEST(WatchedKeys, StopATransactionAlsoBeforeTheirExpiredFieldIsRemoved) {
  WatchingStore db;
  for (int key = 0; key < 300; ++key)
    db.run_lines("HSET " + std::to_string(key) + " a 1 b 2,HPEXPIRE " + std::to_string(key) +
                 " 4 FIELDS 1 a");
  db.run_lines("HSET k a 1 b 2,HPEXPIRE k 5 FIELDS 1 a");
  db.watch();
  db.pass(5);
  EXPECT_FALSE(db.executes());
}

// The memory of an expired key is freed later, which is no change.
TEST(WatchedKeys, MayHaveExpiredBefore) {
  WatchingStore db;
  for (int key = 0; key < 300; ++key)
    db({"SET", std::to_string(key), "v", "PX", "1"});
  db("SET k v PX 2");
  db.pass(2);
  db.watch();
  ASSERT_GT(db.store.figures().all.keys, 20U);
  while (db.store.figures().all.keys > 0)
    ASSERT_TRUE(db.executes());
}

TEST(WatchedKeys, CountAsChangedAfterTheRestoreOfABackup) {
  WatchingStore db;
  for (const char* const line : {"DEL k", "SET k v"}) {
    db(line);
    db.watch();
    const std::string backup = snapshot_of(db.store);
    StringSource source{backup};
    db.index = next(db.index);
    ASSERT_TRUE(db.store.restore_at(source, kClockMax, db.index));
    EXPECT_FALSE(db.executes());
    db.watch();
    EXPECT_TRUE(db.executes());
  }
}

// Servers that know only version 1 store no deletions.
TEST(WatchedKeys, ThatAreAbsentNeedAnEntryBeforeTheStoreRemembersDeletions) {
  Store store;
  const auto watch = [&](std::string_view line) {
    std::optional<Replies> replies;
    store.read([&](Store::Reader& from) { replies = *from.answer(batch_of_lines({line}), {}, 9); });
    return replies ? shown(replies->bytes.text) : "needs an entry";
  };
  apply_entry<level1::Reply>(store, oldest_set("k", "v"), 5);
  EXPECT_EQ(watch("WATCH k"), "[5]");
  EXPECT_EQ(watch("WATCH absent"), "needs an entry");
  ASSERT_TRUE(apply_entry(store, batch_of_lines({}), 7));
  EXPECT_EQ(watch("WATCH absent"), "[-6]");
}

}  // namespace
}  // namespace proa::kv
