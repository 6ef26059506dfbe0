#include <gtest/gtest.h>

#include <string>

#include "kv/test_entries.hpp"

namespace proa::kv {
namespace {

struct ExpiringKeys : ::testing::Test {
  void set_many(int keys, int milliseconds) {
    for (int key = 0; key < keys; ++key)
      db({"SET", "many" + std::to_string(key), "v", "PX", std::to_string(milliseconds)});
  }
  void run_empty_entry() { db.as_entry(batch_of_lines({})); }
  std::uint64_t stored() const { return db.store.figures().all.keys; }
  /// Without an entry before it.
  std::string read_now(std::initializer_list<std::string_view> lines) {
    std::optional<Replies> replies;
    db.store.read([&](Store::Reader& reader) {
      replies = reader.answer(batch_of_lines(lines), wall_time(db.now), SIZE_MAX).value();
    });
    return replies ? shown(replies->bytes.text) : "needs an entry";
  }

  TestStore db;
};

TEST_F(ExpiringKeys, DoNotComeBackWhenANewLeadersClockIsBehind) {
  db("SET k v PX 10");
  EXPECT_EQ(db.store.figures().next_deadline, wall_time({db.now.milliseconds + 10}));
  db.pass(9);
  EXPECT_EQ(db("PTTL k"), "1");
  db.pass(1);
  EXPECT_EQ(db("GET k"), "nil");
  const UnixTime latest = db.now;
  db.pass(-5000);
  EXPECT_EQ(db("SET k v XX"), "nil");
  EXPECT_EQ(db.store.figures().log_time, latest);
}

TEST_F(ExpiringKeys, AreRemovedAFewWithEachEntryAndAreAbsentBefore) {
  set_many(400, 5);
  db("SET k 7 PX 6");
  db.pass(6);
  db.take_events();
  EXPECT_EQ(db("INCR k"), "1");
  EXPECT_TRUE(db.take_events().ends_with("expired:k incrby:k"));
  EXPECT_EQ(stored(), 401U - 17);
  EXPECT_EQ(db("KEYS *"), "['k']");
  EXPECT_EQ(db("RANDOMKEY"), "'k'");
  db.reload();
  run_empty_entry();
  EXPECT_EQ(stored(), 401U - 17 - 256);
  EXPECT_EQ(db.store.figures().expired_keys, 1U + 17 + 256);
}

TEST_F(ExpiringKeys, NeedAnEntryOfTheLogBeforeAReadMissesThem) {
  db("SET k v PX 10");
  db("HSET h a 1 b 2");
  db("HPEXPIRE h 10 FIELDS 1 a");
  db.pass(10);
  EXPECT_EQ(read_now({"GET k"}), "needs an entry");
  EXPECT_EQ(read_now({"HLEN h"}), "needs an entry");
  EXPECT_EQ(read_now({"EXISTS other &", "KEYS *"}), "needs an entry");
  EXPECT_EQ(read_now({"EXISTS other", "GET k"}), "0");
  run_empty_entry();
  EXPECT_EQ(read_now({"GET k", "HLEN h"}), "nil 1");
}

TEST_F(ExpiringKeys, LoseTheirFieldsInLimitedSteps) {
  Words set = {"HSETEX", "h", "PX", "5", "FIELDS", "300"};
  for (int field = 0; field < 300; ++field)
    set.insert(set.end(), {std::to_string(field), "v"});
  db(set);
  db("HSET h stays v");
  db("RENAME h moved");
  db("SWAPDB 0 4");
  db.context.database = 4;
  db.reload();
  db.take_events();
  db.pass(5);
  run_empty_entry();
  EXPECT_EQ(db.store.figures().expired_fields, 256U);
  EXPECT_EQ(db("HGETALL moved"), "['stays' 'v']");
  run_empty_entry();
  EXPECT_EQ(db.take_events(), "hexpired:moved hexpired:moved");
  EXPECT_EQ(db.store.figures().next_deadline, std::nullopt);
}

TEST_F(ExpiringKeys, KeepTheTimeThatTheyHaveLeftIfARestoreMovesTheTimeBack) {
  set_many(100, 1);
  db.pass(1);
  db("SET k v PX 10");
  db("HSETEX h PX 20 FIELDS 1 f v");
  const std::string state = snapshot_of(db.store);
  const UnixTime written = db.now;
  for (const UnixTime now : {written, UnixTime{200}, UnixTime{1}}) {
    StringSource source{state};
    db.now = now;
    EXPECT_EQ(db.store.restore_at(source, now).value(), written.milliseconds - now.milliseconds);
    EXPECT_EQ(read_now({"PTTL k", "HPTTL h FIELDS 1 f", "KEYS many*"}), "10 [20] []");
  }
}

}  // namespace
}  // namespace proa::kv
