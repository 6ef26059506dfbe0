#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

class SetCommands : public testing::Test {
 protected:
  struct Step {
    std::string_view command = {};
    std::string_view reply = {};  ///< of an error only its beginning
    std::string_view events = {};
  };

  void expect(std::initializer_list<Step> steps) {
    for (const Step& step : steps) {
      const std::string reply = store_(step.command);
      EXPECT_EQ(reply.starts_with('-') ? reply.substr(0, step.reply.size()) : reply, step.reply)
          << step.command;
      EXPECT_EQ(store_.take_events(), step.events) << step.command;
    }
  }

  void add_numbers(const std::string& key, int first, int end) {
    Words words = {"SADD", key};
    for (; first < end; ++first)
      words.push_back(std::to_string(first));
    store_(words);
    store_.take_events();
  }

  Words strings_in_reply(const std::string& command) {
    std::string reply = store_(command);
    std::ranges::replace_if(reply, [](char c) { return c == '[' || c == ']' || c == '\''; }, ' ');
    return words_of(reply);
  }

  TestStore store_;
};

TEST_F(SetCommands, AddMoveAndRemoveMembers) {
  expect({{"SADD s b a b", "2", "sadd:s"},
          {"SADD s a", "0"},
          {"SMEMBERS s", "['b' 'a']"},
          {"SISMEMBER s a", "1"},
          {"SMISMEMBER s c b", "[0 1]"},
          {"RPUSH l a", "1", "rpush:l"},
          {"SMOVE s l a", "-WRONGTYPE"},
          {"SMOVE none l a", "0"},
          {"SMOVE s s a", "1"},
          {"SMOVE s t c", "0"},
          {"SMOVE s t a", "1", "srem:s sadd:t"},
          {"SMOVE t s a", "1", "srem:t del:t sadd:s"},
          {"SREM s a b c", "2", "srem:s del:s"},
          {"SCARD s", "0"}});
}

TEST_F(SetCommands, KeepFewIntegersInNumericOrder) {
  expect({{"SADD s 3 -1 3", "2", "sadd:s"},
          {"SADD s 70000 -9223372036854775808 2", "3", "sadd:s"},
          {"SREM s 2 03 x", "1", "srem:s"}});
  store_.reload();
  expect({{"OBJECT ENCODING s", "'intset'"},
          {"SSCAN s 0 COUNT 1", "['0' ['-9223372036854775808' '-1' '3' '70000']]"},
          {"SADD s 03 1", "2", "sadd:s"},
          {"OBJECT ENCODING s", "'listpack'"},
          {"SMEMBERS s", "['-9223372036854775808' '-1' '3' '70000' '03' '1']"}});
  add_numbers("many", 0, 512);
  expect({{"OBJECT ENCODING many", "'intset'"},
          {"SADD many 512", "1", "sadd:many"},
          {"OBJECT ENCODING many", "'hashtable'"},
          {"SCARD many", "513"}});
}

TEST_F(SetCommands, CombineSets) {
  add_numbers("a", 0, 1000);
  add_numbers("b", 3, 1001);
  add_numbers("c", 1, 5);
  expect({{"SINTER a b c", "['3' '4']"},
          {"SINTER a none", "[]"},
          {"SINTERCARD 2 a b", "997"},
          {"SINTERCARD 2 a b LIMIT 5", "5"},
          {"SINTERCARD 3 a b", "-ERR Number of keys can't be greater"},
          {"SDIFF a b", "['0' '1' '2']"},
          {"SDIFF c b none", "['1' '2']"},
          {"SDIFF a a", "[]"},
          {"SUNION c none c", "['1' '2' '3' '4']"},
          {"RPUSH l a", "1", "rpush:l"},
          {"SINTER none l", "-WRONGTYPE"},
          {"SUNIONSTORE l a b", "1001", "sunionstore:l"},
          {"SDIFFSTORE l l c", "997", "sdiffstore:l"},
          {"SINTERSTORE c c b", "2", "sinterstore:c"},
          {"SINTERSTORE l l c", "0", "del:l"},
          {"SINTERSTORE l l c", "0"}});
}

TEST_F(SetCommands, PickRandomMembers) {
  add_numbers("s", 0, 600);
  const Words distinct = strings_in_reply("SRANDMEMBER s 599");
  EXPECT_EQ(std::set(distinct.begin(), distinct.end()).size(), 599U);
  EXPECT_EQ(strings_in_reply("SRANDMEMBER s 700").size(), 600U);
  EXPECT_EQ(strings_in_reply("SRANDMEMBER s -700").size(), 700U);
  expect({{"SRANDMEMBER s -99999999999", "-ERR value is out of range"},
          {"SRANDMEMBER none -3", "[]"},
          {"SRANDMEMBER none", "nil"},
          {"SPOP none", "nil"},
          {"SPOP s 0", "[]"}});

  std::set<std::string> popped;
  for (const char* command : {"SPOP s", "SPOP s 300", "SPOP s 300"}) {
    const Words members = strings_in_reply(command);
    popped.insert(members.begin(), members.end());
  }
  EXPECT_EQ(popped.size(), 600U);
  EXPECT_EQ(store_.take_events(), "spop:s spop:s spop:s del:s");
}

TEST_F(SetCommands, ScanGoesOnAfterARestore) {
  add_numbers("s", 0, 600);
  std::multiset<std::string> found;
  std::string cursor = "0";
  do {
    const Words page = strings_in_reply("SSCAN s " + cursor + " MATCH *7 COUNT 100");
    cursor = page.at(0);
    found.insert(page.begin() + 1, page.end());
    store_.reload();
  } while (cursor != "0");
  EXPECT_EQ(found.size(), 60U);
  expect({{"SSCAN s -1", "-ERR invalid cursor"},
          {"SSCAN s 0 COUNT 0", "-ERR syntax error"},
          {"SSCAN s 0 NOVALUES", "-ERR NOVALUES option"},
          {"SSCAN none 0 NOVALUES", "['0' []]"}});
}

}  // namespace
}  // namespace proa::kv
