#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "kv/test_entries.hpp"

namespace proa::kv {
namespace {

TEST(KeyspaceEvents, TellOfNewOverwrittenEmptiedAndExpiredKeys) {
  TestStore db;
  ASSERT_EQ(db("CONFIG SET notify-keyspace-events EAnoc"), "OK");
  for (const auto& [line, events] : std::initializer_list<std::pair<const char*, const char*>>{
           {"SADD a x", "new:a sadd:a"},
           {"SREM absent x", ""},
           {"SMOVE a b x", "srem:a del:a new:b sadd:b"},
           {"SET b 1", "overwritten:b type_changed:b set:b"},
           {"INCR b", "incrby:b"},
           {"PEXPIRE b 1", "expire:b"},
           {"APPEND b x", "expired:b new:b append:b"},
           {"HSET h f v", "new:h hset:h"},
           {"HPEXPIRE h 1 FIELDS 1 f", "hexpire:h"},
           {"DEL h", "hexpired:h del:h"}}) {
    db(line);
    EXPECT_EQ(db.take_events(), events) << line;
    db.pass(1);
  }
}

struct ListenedStore : ::testing::Test {
  ListenedStore() {
    db.store.set_listener([this](const Events& events) {
      for (const Events::Message& message : events.messages)
        heard.append(message.channel).append("=").append(text_of(message.text)).append(" ");
      for (const Events::Change& change : events.changes)
        heard.append(change.key).append(std::to_string(change.database)).append(" ");
      heard.append(events.replaces_keys ? "all " : "").append(events.has_gap ? "gap " : "");
    });
  }
  std::string hear(Interest interest, std::initializer_list<std::string_view> lines) {
    db.store.set_interest(interest);
    for (const std::string_view line : lines)
      db(line);
    return std::exchange(heard, {});
  }

  TestStore db;
  std::string heard = {};
};

TEST_F(ListenedStore, HearsOnlyWhatItHasAnInterestIn) {
  db.context.database = 2;
  db("CONFIG SET notify-keyspace-events K$");
  const auto hear_all = [&](Interest interest) {
    return hear(interest, {"SET s v", "RPUSH l x", "RENAME l m", "SET m v", "FLUSHDB"});
  };
  EXPECT_EQ(hear_all({}), "");
  EXPECT_EQ(hear_all({.messages = true}), "__keyspace@2__:s=set __keyspace@2__:m=set ");
  EXPECT_EQ(hear_all({.collections = true}), "l2 l2 m2 m2 all ");
  EXPECT_EQ(hear({.all_keys = true}, {"SET s v PX 1", "SADD t x", "SADD t x"}), "s2 t2 ");
  db.pass(1);
  EXPECT_EQ(hear({.all_keys = true}, {"DEL absent"}), "s2 ");
  db.reload();
  EXPECT_EQ(heard, "gap ");
}

}  // namespace
}  // namespace proa::kv
