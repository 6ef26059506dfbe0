#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

class ListCommands : public testing::Test {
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

  TestStore store_;
};

TEST_F(ListCommands, PushAndPopAtBothEnds) {
  expect({{"LPUSHX l a", "0"},
          {"RPUSH l c d", "2", "rpush:l"},
          {"LPUSH l b a", "4", "lpush:l"},
          {"RPUSHX l e f", "6", "rpush:l"},
          {"OBJECT ENCODING l", "'listpack'"},
          {"LPOP l", "'a'", "lpop:l"},
          {"LPOP l 0", "[]"},
          {"LPOP l -1", "-ERR value is out of range, must be positive"},
          {"LPOP l 1 2", "-ERR wrong number of arguments"},
          {"RPOP l 2", "['f' 'e']", "rpop:l"},
          {"LMPOP 2 none l RIGHT", "['l' ['d']]", "rpop:l"},
          {"LMPOP 2 l LEFT", "-ERR syntax error"},
          {"LMPOP 1 l LEFT COUNT 0", "-ERR count should be greater than 0"},
          {"LMPOP 1 l LEFT COUNT 9", "['l' ['b' 'c']]", "lpop:l del:l"},
          {"LLEN l", "0"},
          {"RPOP l", "nil"}});
  EXPECT_EQ(store_.resp({"LPOP", "l", "1"}), "*-1\r\n");
}

TEST_F(ListCommands, ReadAndChangeByIndexOrValue) {
  expect({{"RPUSH l a b a c a", "5", "rpush:l"},
          {"LRANGE l -100 1", "['a' 'b']"},
          {"LRANGE l 3 9223372036854775807", "['c' 'a']"},
          {"LRANGE l 0 -6", "[]"},
          {"LINDEX l -2", "'c'"},
          {"LINDEX l -6", "nil"},
          {"LPOS l a RANK 2", "2"},
          {"LPOS l a RANK -1 COUNT 0 MAXLEN 3", "[4 2]"},
          {"LPOS l z", "nil"},
          {"LPOS l a RANK 0", "-ERR RANK can't be zero"},
          {"LSET l 5 x", "-ERR index out of range"},
          {"LSET none 0 x", "-ERR no such key"},
          {"LSET l 1 a", "OK", "lset:l"},
          {"LINSERT l AFTER c d", "6", "linsert:l"},
          {"LINSERT l BEFORE z d", "-1"},
          {"LREM l -2 a", "2", "lrem:l"},
          {"LRANGE l 0 -1", "['a' 'a' 'c' 'd']"},
          {"LREM l 0 a", "2", "lrem:l"},
          {"LREM l 0 a", "0"},
          {"LTRIM l 1 0", "OK", "ltrim:l del:l"}});
}

TEST_F(ListCommands, MoveAnElementOnlyToAList) {
  expect({{"RPUSH l a b c", "3", "rpush:l"},
          {"SADD s a", "1", "sadd:s"},
          {"LMOVE l s LEFT LEFT", "-WRONGTYPE"},
          {"LMOVE none s LEFT LEFT", "nil"},
          {"RPOPLPUSH l l", "'c'", "lpush:l rpop:l"},
          {"LMOVE l l LEFT LEFT", "'c'", "lpush:l lpop:l"},
          {"BLMOVE l m LEFT RIGHT 0", "'c'", "rpush:m lpop:l"},
          {"BRPOPLPUSH m l 0", "'c'", "lpush:l rpop:m del:m"},
          {"BRPOP none l s 0", "['l' 'b']", "rpop:l"},
          {"BLPOP s l 0", "-WRONGTYPE"},
          {"BLPOP l -1", "-ERR timeout is negative"},
          {"BLMPOP 0 1 l LEFT COUNT 2", "['l' ['c' 'a']]", "lpop:l del:l"}});
}

TEST_F(ListCommands, WaitWithoutAnEntry) {
  store_("RPUSH b x");
  const LogIndex before = store_.index;
  for (const char* line : {"BLPOP a 1.5", "BRPOP a 1.5", "BLMPOP 1.5 1 a LEFT",
                           "BLMOVE a b LEFT LEFT 1.5", "BRPOPLPUSH a b 1.5"}) {
    const Replies replies = store_.run({words_of(line)});
    ASSERT_EQ(replies.end, Replies::End::waits) << line;
    EXPECT_EQ(replies.wait->keys, Words{"a"});
    EXPECT_EQ(replies.wait->timeout.count(), 1500);
    EXPECT_EQ(replies.text_of(0), "*-1\r\n");
  }
  EXPECT_EQ(store_.index, before);
}

TEST_F(ListCommands, KeepALongListAndItsCopyApart) {
  Words push = {"RPUSH", "l"};
  for (int i = 0; i < 20'000; ++i)
    push.push_back(std::to_string(i % 5000));
  store_(push);
  store_("COPY l copy");
  store_.take_events();
  expect({{"OBJECT ENCODING l", "'quicklist'"},
          {"LREM l -3 7", "3", "lrem:l"},
          {"LTRIM l 4999 -4992", "OK", "ltrim:l"}});
  store_.reload();
  expect({{"LLEN l", "10007"},
          {"LRANGE l 7 8", "['6' '8']"},
          {"LPOS copy 7 COUNT 0", "[7 5007 10007 15007]"}});
}

}  // namespace
}  // namespace proa::kv
