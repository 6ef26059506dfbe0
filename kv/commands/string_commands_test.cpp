#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <string>

#include "kv/commands/test_support.hpp"

// The commands of strings, counters, keys, deadlines and databases.

namespace proa::kv {
namespace {

struct KeyExchange {
  std::string_view command = {};
  std::string_view reply = {};   ///< of an error the beginning
  const char* events = nullptr;  ///< nullptr: any
};

void expect_key_exchanges(TestStore& store, std::initializer_list<KeyExchange> exchanges) {
  for (const auto& [command, expected, events] : exchanges) {
    store.take_events();
    std::string reply = store(command);
    if (expected.starts_with('-') && expected.size() > 2) reply.resize(expected.size());
    EXPECT_EQ(reply, expected) << command;
    if (events != nullptr) {
      EXPECT_EQ(store.take_events(), events) << command;
    }
  }
}

void expect_key_exchanges(std::initializer_list<KeyExchange> exchanges) {
  TestStore store;
  expect_key_exchanges(store, exchanges);
  store.reload();
}

TEST(StringCommands, SetObeysItsConditions) {
  expect_key_exchanges({
      {"SET a 1 XX", "nil", ""},
      {"SET a 1 IFEQ 1", "nil"},
      {"SET a 1 IFNE 1", "OK", "set:a"},
      {"SET a 2 NX GET", "'1'", ""},
      {"SET a 2 IFEQ 0 IFEQ 1 GET", "'1'"},
      {"SET a 3 IFNE 2", "nil"},
      {"SET a 3 NX XX", "-ERR syntax error"},
      {"SET a 3 IFEQ", "-ERR syntax error"},
      {"SETNX a 3", "0"},
      {"GETSET a 4", "'2'", "set:a"},
      {"DELEX a IFEQ 5", "0"},
      {"DELEX a IF 5", "-ERR Invalid condition"},
      {"DELEX a IFEQ", "-ERR wrong number"},
      {"DELEX a IFNE 5", "1", "del:a"},
      {"SETNX a \"\"", "1"},
      {"GETDEL a", "''", "del:a"},
      {"GETDEL a", "nil", ""},
  });
}

TEST(StringCommands, SetAndGetexChangeDeadlines) {
  expect_key_exchanges({
      {"SET a 1 EX 5 EX 10", "OK", "set:a expire:a"},
      {"SET a 2 KEEPTTL", "OK", "set:a"},
      {"INCR a", "3"},
      {"APPEND a 0", "2"},
      {"PTTL a", "10000"},
      {"SET a 1 EX 1 PX 1", "-ERR syntax error"},
      {"SET a 1 KEEPTTL EX 1", "-ERR syntax error"},
      {"SET a 1 EX 0", "-ERR invalid expire time in 'set' command"},
      {"PSETEX a 9223372036854775807 1", "-ERR invalid expire time in 'psetex' command"},
      {"GETEX a PERSIST", "'30'", "persist:a"},
      {"GETEX a PERSIST", "'30'", ""},
      {"GETEX a EXAT 1900000000", "'30'", "expire:a"},
      {"PEXPIRETIME a", "1900000000000"},
      {"GETEX none EX 0", "nil"},
      {"GETEX a PXAT 1", "'30'", "del:a"},
      {"SETEX a 7 1", "OK"},
      {"SET a 2", "OK"},
      {"TTL a", "-1"},
      {"SET a 3 PXAT 1 GET", "'2'", "del:a"},
      {"DBSIZE", "0"},
  });
}

TEST(StringCommands, SetAllKeysOrNone) {
  expect_key_exchanges({
      {"MSET a 1 b", "-ERR wrong number"},
      {"MSET a 1 b 2 a 3", "OK", "set:a set:b set:a"},
      {"MSETNX c 1 a 1", "0", ""},
      {"MSETEX 2 a 4 c 4 XX", "0"},
      {"MGET a b c", "['3' '2' nil]"},
      {"MSETEX 1 a 5 XX EX 9", "1", "expire:a set:a"},
      {"MSETEX 2 a 6 c 6 KEEPTTL", "1"},
      {"TTL a", "9"},
      {"TTL c", "-1"},
      {"MSETEX 0 a 1", "-ERR invalid numkeys value"},
      {"MSETEX 2 a 1", "-ERR wrong number of key-value pairs"},
  });
}

TEST(StringCommands, ReadAndWriteParts) {
  expect_key_exchanges({
      {"SETRANGE a 5 \"\"", "0", ""},
      {"APPEND a \"\"", "0", "append:a"},
      {"EXISTS a", "1"},
      {"APPEND a hello", "5"},
      {"SETRANGE a 3 p!!", "6", "setrange:a"},
      {"GETRANGE a 1 -2", "'elp!'"},
      {"GETRANGE a -100 -100", "'h'"},
      {"GETRANGE a -100 -101", "''"},
      {"SUBSTR a 4 9223372036854775807", "'!!'"},
      {"GETRANGE none 0 -1", "''"},
      {"SETRANGE a -1 x", "-ERR offset is out of range"},
      {"SETRANGE a 536870912 x", "-ERR string exceeds maximum allowed size"},
      {"SETRANGE a 99999 x", "100000"},
      {"STRLEN a", "100000"},
  });
}

TEST(StringCommands, AReplyKeepsTheValueThatALaterCommandChanges) {
  TestStore store;
  const std::string value(100'000, 'a');
  store({"APPEND", "k", value});
  const Replies replies =
      store.run({words_of("GET k"), words_of("GETRANGE k 0 -2"), words_of("SETRANGE k 0 b")});
  EXPECT_TRUE(shown(replies.bytes.joined()) == "'" + value + "' '" + value.substr(1) + "' 100000");
}

TEST(StringCommands, NoCountOfStepsCutsATransactionShort) {
  TestStore store;
  std::vector<Words> commands = {{"SET", "seats", std::string(1 << 20, '.')}};
  for (int seat = 0; seat < 200; ++seat)
    commands.push_back({"SETRANGE", "seats", std::to_string(seat), "x"});
  store.run(commands);
  EXPECT_EQ(store("GETRANGE seats 0 200"), "'" + std::string(200, 'x') + ".'");
}

TEST(StringCommands, CountWithoutOverflow) {
  expect_key_exchanges({
      {"DECR n", "-1", "incrby:n"},
      {"DECRBY n 9223372036854775807", "-9223372036854775808"},
      {"DECR n", "-ERR increment or decrement would overflow", ""},
      {"DECRBY n -9223372036854775808", "-ERR decrement would overflow"},
      {"INCRBY n 9223372036854775807", "-1"},
      {"INCRBYFLOAT n 1.5", "'0.5'", "incrbyfloat:n"},
      {"INCR n", "-ERR value is not an integer"},
      {"INCRBYFLOAT n x", "-ERR value is not a valid float"},
      {"INCRBYFLOAT n inf", "-ERR increment would produce NaN or Infinity"},
  });
}

TEST(StringCommands, LcsFindsTheSubsequenceOfRedis) {
  expect_key_exchanges({
      {"MSET a ohmytext b mynewtext c ab d bxa", "OK"},
      {"LCS a b", "'mytext'"},
      {"LCS c d", "'b'"},
      {"LCS d c", "'a'"},
      {"LCS a none LEN", "0"},
      {"LCS a b IDX", "['matches' [[[4 7] [5 8]] [[2 3] [0 1]]] 'len' 6]"},
      {"LCS a b IDX MINMATCHLEN 3 WITHMATCHLEN", "['matches' [[[4 7] [5 8] 4]] 'len' 6]"},
      {"LCS a b IDX LEN", "-ERR If you want both"},
      {"SETRANGE a 12000 x", "12001"},
      {"LCS a a", "-ERR Insufficient memory"},
  });
}

TEST(StringCommands, RefuseOrReplaceOtherTypes) {
  TestStore store;
  store("RPUSH l x");
  for (const char* const command :
       {"GET l", "SET l 1 GET", "SET l 1 IFNE 1", "GETSET l 1", "GETDEL l", "GETEX l EX 0",
        "INCR l", "INCRBYFLOAT l x", "APPEND l 1", "SETRANGE l 0 \"\"", "GETRANGE l 0 1",
        "STRLEN l"})
    expect_key_exchanges(store, {{command, "-WRONGTYPE", ""}});
  expect_key_exchanges(store, {{"MGET l", "[nil]"},
                               {"LCS l l", "-ERR The specified keys must contain string values"},
                               {"DELEX l IFEQ x", "-ERR Key should be of string type"},
                               {"SET l 1 NX", "nil"},
                               {"SET l 1 XX", "OK"},
                               {"TYPE l", "string"}});
}

TEST(ExpiryCommands, ObeyTheirConditions) {
  TestStore store;
  expect_key_exchanges(store, {{"EXPIRE a 10", "0", ""},
                               {"TTL a", "-2"},
                               {"RPUSH a x", "1"},
                               {"EXPIRE a 10 XX", "0"},
                               {"EXPIRE a 10 GT", "0"},
                               {"EXPIRE a 10 LT", "1", "expire:a"},
                               {"EXPIRE a 20 NX", "0"},
                               {"EXPIRE a 10 GT", "0"},
                               {"EXPIRE a 1 NX LT", "-ERR NX and XX, GT or LT"},
                               {"EXPIRE a 1 GT LT", "-ERR GT and LT"},
                               {"EXPIRE a x y", "-ERR Unsupported option y"},
                               {"EXPIRE a -9223372036854775807", "-ERR invalid expire time"},
                               {"PEXPIREAT a 9223372036854775807 GT", "1"},
                               {"EXPIRETIME a", "9223372036854776"},
                               {"PERSIST a", "1", "persist:a"},
                               {"PERSIST a", "0"},
                               {"EXPIREAT a 0", "1", "del:a"},
                               {"SET a 1 PX 1500", "OK"},
                               {"TTL a", "2"}});
  store.pass(1499);
  EXPECT_EQ(store("PTTL a"), "1");
  store.pass(1);
  EXPECT_EQ(store("EXISTS a"), "0");
}

TEST(KeyCommands, CarryValuesAndDeadlinesToOtherKeys) {
  expect_key_exchanges({
      {"RENAME l b", "-ERR no such key"},
      {"RPUSH l x", "1"},
      {"EXPIRE l 10", "1"},
      {"SET b 1", "OK"},
      {"RENAME l l", "OK", ""},
      {"RENAMENX l b", "0"},
      {"RENAME l b", "OK", "rename_from:l rename_to:b"},
      {"COPY b c", "1", "copy_to:c"},
      {"RPUSH c y", "2"},
      {"LLEN b", "1"},
      {"TTL c", "10"},
      {"COPY c b", "0"},
      {"COPY c b REPLACE", "1"},
      {"LLEN b", "2"},
      {"COPY c c", "-ERR source and destination objects are the same"},
      {"EXISTS b c c l", "3"},
      {"TOUCH b l", "1"},
      {"UNLINK b b c", "2", "del:b del:c"},
      {"TYPE b", "none"},
  });
}

TEST(KeyCommands, DescribeValues) {
  expect_key_exchanges({
      {"MSET n 12 s text", "OK"},
      {"OBJECT ENCODING n", "'int'"},
      {"OBJECT ENCODING s", "'embstr'"},
      {"OBJECT REFCOUNT s", "1"},
      {"OBJECT IDLETIME s", "0"},
      {"OBJECT FREQ s", "-ERR An LFU maxmemory policy is not selected"},
      {"OBJECT FREQ none", "nil"},
      {"MEMORY USAGE none SAMPLES 5", "nil"},
      {"MEMORY USAGE s SAMPLES -1", "-ERR syntax error"},
  });
}

TEST(DatabaseCommands, KeepDatabasesApart) {
  TestStore store;
  expect_key_exchanges(store, {{"MSET a 1 b 2", "OK"},
                               {"COPY a a DB 15", "1"},
                               {"MOVE a 15", "0"},
                               {"MOVE b 15", "1", "move_from:b move_to:b"},
                               {"MOVE a 0", "-ERR source and destination"},
                               {"MOVE a 16", "-ERR DB index is out of range"},
                               {"COPY a b DB 9999999999", "-ERR value is out of range"},
                               {"SWAPDB 0 x", "-ERR invalid second DB index"},
                               {"SWAPDB -1 0", "-ERR DB index is out of range"},
                               {"SWAPDB 15 0", "OK"},
                               {"MGET a b", "['1' '2']"},
                               {"FLUSHDB now", "-ERR syntax error"},
                               {"FLUSHDB ASYNC", "OK"},
                               {"RANDOMKEY", "nil"}});
  store.context.database = 15;
  EXPECT_EQ(store("KEYS *"), "['a']");
  store.context.database = 0;
  store("FLUSHALL");
  EXPECT_EQ(store.store.figures().all.keys, 0U);
}

Words mset_of_many(int keys) {
  Words words = {"MSET"};
  for (int key = 0; key < keys; ++key)
    words.insert(words.end(), {"k" + std::to_string(key), ""});
  return words;
}

TEST(DatabaseCommands, ScanAndKeysFindEachKeyThatMatches) {
  TestStore store;
  store(mset_of_many(3000));
  store("RPUSH k1x x");
  EXPECT_EQ(store("SCAN 0 TYPE LIST COUNT 9999"), "['0' ['k1x']]");
  EXPECT_EQ(store("KEYS k?[a-z]"), "['k1x']");
  EXPECT_TRUE(store.resp({"KEYS", "*"}).starts_with("*3001\r\n"));
  std::multiset<std::string> found;
  std::string cursor = "0";
  for (bool is_first = true; is_first || cursor != "0"; is_first = false) {
    std::string page = store({"SCAN", cursor, "MATCH", "k2*", "COUNT", "100"});
    std::erase_if(page, [](char c) { return std::string_view{"[]'"}.contains(c); });
    const Words words = words_of(page);
    cursor = words.front();
    found.insert(words.begin() + 1, words.end());
  }
  EXPECT_EQ(found.size(), 1111U);
  EXPECT_EQ(std::ranges::adjacent_find(found), found.end());
}

TEST(DatabaseCommands, RandomkeyFindsTheOneKeyAmongExpiredOnes) {
  TestStore store;
  Words words = mset_of_many(3000);
  words.front() = "3000";
  words.insert(words.begin(), "MSETEX");
  words.insert(words.end(), {"PX", "1"});
  store(words);
  store("SET last 1");
  store.pass(1);
  EXPECT_EQ(store("RANDOMKEY"), "'last'");
}

}  // namespace
}  // namespace proa::kv
