#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

class HashCommands : public testing::Test {
 protected:
  struct Line {
    std::string_view command = {};
    std::string_view reply = {};
    std::string_view events = {};
  };

  void expect(std::initializer_list<Line> lines) {
    for (const Line& line : lines) {
      store_.take_events();
      EXPECT_EQ(store_(line.command), line.reply) << line.command;
      EXPECT_EQ(store_.take_events(), line.events) << line.command;
    }
    store_.reload();
  }

  /// Adds fields that expire before all others. The store is still busy with them when a test ends.
  void delay_removals() {
    constexpr int kFields = 2000;
    Words words = words_of("HSETEX busy PX 1 FIELDS " + std::to_string(kFields));
    for (int i = 0; i < kFields; ++i)
      words.insert(words.end(), 2, std::to_string(i));
    store_(words);
    store_("HSET busy stays v");
  }

  /// The words of a reply that is an array of strings.
  Words texts_of(const std::string& command) {
    std::string reply = store_(command);
    std::erase_if(reply, [](char c) { return c == '[' || c == ']' || c == '\''; });
    return words_of(reply);
  }

  TestStore store_;
};

TEST_F(HashCommands, SetReadAndDeleteFields) {
  expect({
      {"HSET h b 1 a 2 b 3", "2", "hset:h"},
      {"HMSET h c \xF5", "OK", "hset:h"},
      {"HSETNX h c 5", "0"},
      {"HSETNX h d \"\"", "1", "hset:h"},
      {"HSET h a 1 b", "-ERR wrong number of arguments for 'hset' command"},
      {"HKEYS h", "['b' 'a' 'c' 'd']"},
      {"HSTRLEN h c", "1"},
      {"HDEL h c c x", "1", "hdel:h"},
      {"HVALS h", "['3' '2' '']"},
      {"HMGET h a x", "['2' nil]"},
      {"HEXISTS h d", "1"},
      {"HLEN h", "3"},
      {"HSCAN h 0 MATCH [ab]", "['0' ['b' '3' 'a' '2']]"},
      {"HSCAN h 0 NOVALUES", "['0' ['b' 'a' 'd']]"},
      {"HRANDFIELD h 9 WITHVALUES", "['b' '3' 'a' '2' 'd' '']"},
      {"HRANDFIELD h 1 x", "-ERR syntax error"},
      {"HDEL h a b d", "3", "hdel:h del:h"},
      {"HGET h a", "nil"},
      {"HRANDFIELD h", "nil"},
      {"HRANDFIELD h -2", "[]"},
      {"SET s x", "OK", "set:s"},
      {"HGET s a", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
  });
}

TEST_F(HashCommands, HaveTheFormsOfResp3) {
  store_.context.protocol = Protocol::resp3;
  expect({
      {"HSET h a 1", "1", "hset:h"},
      {"HGETALL h", "{'a' '1'}"},
      {"HRANDFIELD h -2 WITHVALUES", "[['a' '1'] ['a' '1']]"},
  });
}

TEST_F(HashCommands, IncrementsKeepTheDeadline) {
  expect({
      {"HINCRBY h a 5", "5", "hincrby:h"},
      {"HEXPIRE h 10 FIELDS 1 a", "[1]", "hexpire:h"},
      {"HINCRBY h a 9223372036854775807", "-ERR increment or decrement would overflow"},
      {"HINCRBY h a -6", "-1", "hincrby:h"},
      {"HINCRBYFLOAT h a 0.25", "'-0.75'", "hincrbyfloat:h"},
      {"HINCRBY h a 1", "-ERR hash value is not an integer"},
      {"HINCRBYFLOAT h a inf", "-ERR value is NaN or Infinity"},
      {"HINCRBYFLOAT h a x", "-ERR value is not a valid float"},
      {"HTTL h FIELDS 1 a", "[10]"},
      {"HSET h a x", "0", "hset:h"},
      {"HINCRBYFLOAT h a 1", "-ERR hash value is not a float"},
      {"HTTL h FIELDS 1 a", "[-1]"},
  });
}

TEST_F(HashCommands, DeadlinesFollowTheirConditions) {
  expect({
      {"HSET h a 1 b 2 c 3", "3", "hset:h"},
      {"HPEXPIRE h 1500 NX FIELDS 2 a x", "[1 -2]", "hexpire:h"},
      {"HTTL h FIELDS 3 a b x", "[2 -1 -2]"},
      {"HEXPIRE h 5 FIELDS 2 a b GT", "[1 0]", "hexpire:h"},
      {"HEXPIRE h 5 XX FIELDS 1 b", "[0]"},
      {"HEXPIREAT h 1800000009 LT FIELDS 2 a b", "[0 1]", "hexpire:h"},
      {"HPEXPIRETIME h FIELDS 2 a b", "[1800000005000 1800000009000]"},
      {"HPERSIST h FIELDS 3 a c x", "[1 -1 -2]", "hpersist:h"},
      {"HPEXPIREAT h 0 FIELDS 2 a a", "[2 -2]", "hdel:h"},
      {"HEXPIRE h -1 FIELDS 1 b", "-ERR invalid expire time, must be >= 0"},
      {"HPEXPIREAT h 70368744177664 FIELDS 1 b",
       "-ERR invalid expire time in 'hpexpireat' command"},
      {"HEXPIRE h 1 NX XX FIELDS 1 b", "-ERR Multiple condition flags specified"},
      {"HEXPIRE h 1 FIELDS 2 b", "-ERR wrong number of arguments"},
      {"HEXPIRE h 1 FIELDS 1 b c", "-ERR unknown argument: c"},
      {"HTTL h FIELDS 2 b", "-ERR The `numfields` parameter must match the number of arguments"},
      {"HEXPIRE h 0 FIELDS 2 b c", "[2 2]", "hdel:h del:h"},
      {"HEXPIRE h 5 FIELDS 1 b", "[-2]"},
  });
}

TEST_F(HashCommands, SetAndGetTogetherWithDeadlines) {
  expect({
      {"HSETEX h FXX FIELDS 1 a 1", "0"},
      {"HSETEX h FNX EX 5 FIELDS 2 a 1 b 2", "1", "hset:h hexpire:h"},
      {"HSETEX h FNX FIELDS 2 c 1 b 2", "0"},
      {"HSETEX h FIELDS 2 a 3 c 4 KEEPTTL", "1", "hset:h"},
      {"HSETEX h FIELDS 1 b 5", "1", "hset:h"},
      {"HPTTL h FIELDS 3 a b c", "[5000 -1 -1]"},
      {"HGETEX h PX 7 FIELDS 2 b x", "['5' nil]", "hexpire:h"},
      {"HGETEX h PERSIST FIELDS 1 a", "['3']", "hpersist:h"},
      {"HGETEX h FIELDS 1 b", "['5']"},
      {"HPTTL h FIELDS 2 a b", "[-1 7]"},
      {"HGETEX h FIELDS 1 a EX", "-ERR missing expire time"},
      {"HGETEX h EX 1 FIELDS", "-ERR wrong number of arguments for 'hgetex' command"},
      {"HGETEX h EXAT 1 FIELDS 2 a a", "['3' nil]", "hdel:h"},
      {"HSETEX h PXAT 0 FIELDS 1 b 1", "1", "hset:h hdel:h"},
      {"HGETDEL h FIELDS 2 b c", "[nil '4']", "hdel:h del:h"},
      {"EXISTS h", "0"},
  });
}

TEST_F(HashCommands, AnExpiredFieldIsAbsentBeforeItIsRemoved) {
  store_("HSET h a 1 b 2 c 3");
  store_("HPEXPIRE h 10 FIELDS 2 a c");
  store_("HPEXPIRE h 20 FIELDS 1 b");
  delay_removals();
  store_.pass(10);
  EXPECT_EQ(store_("HLEN h"), "1");
  EXPECT_EQ(store_("HGET h a"), "nil");
  EXPECT_EQ(store_("HKEYS h"), "['b']");
  EXPECT_EQ(store_("HSCAN h 0"), "['0' ['b' '2']]");
  EXPECT_EQ(store_("HRANDFIELD h -3"), "['b' 'b' 'b']");
  EXPECT_EQ(store_("HPTTL h FIELDS 2 a b"), "[-2 10]");
  EXPECT_FALSE(store_.take_events().contains("hexpired:h"));
  EXPECT_EQ(store_("HDEL h a"), "0");
  EXPECT_EQ(store_("HINCRBY h c 1"), "1");
  EXPECT_EQ(store_("HDEL h c"), "1");
  store_.pass(10);
  EXPECT_EQ(store_("EXISTS h"), "0");
}

TEST_F(HashCommands, PicksAndScansOfALargeHashSkipExpiredFields) {
  for (int i = 0; i < 300; ++i) {
    store_({"HSET", "h", "kept" + std::to_string(i), "v"});
    store_({"HSETEX", "h", "PX", "5", "FIELDS", "1", "gone" + std::to_string(i), "v"});
  }
  delay_removals();
  store_.pass(5);
  const auto is_kept = [](const std::string& name) { return name.starts_with("kept"); };
  for (const int count : {1, 50, 200, 300, -50, -400}) {
    const Words names = texts_of("HRANDFIELD h " + std::to_string(count));
    EXPECT_EQ(std::ranges::count_if(names, is_kept), std::abs(count));
    EXPECT_TRUE(count < 0 || std::set(names.begin(), names.end()).size() == names.size());
  }
  std::set<std::string> scanned;
  std::string cursor = "0";
  do {
    const Words page = texts_of("HSCAN h " + cursor + " NOVALUES");
    cursor = page.front();
    scanned.insert(page.begin() + 1, page.end());
  } while (cursor != "0");
  EXPECT_EQ(scanned.size(), 300U);
  EXPECT_TRUE(std::ranges::all_of(scanned, is_kept));
  EXPECT_FALSE(store_.take_events().contains("hexpired:h"));
}

}  // namespace
}  // namespace proa::kv
