#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>

#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

void expect_stream_replies(TestStore& store,
                           std::initializer_list<std::pair<const char*, const char*>> lines) {
  for (const auto& [command, reply] : lines)
    EXPECT_EQ(store(command), reply) << command;
}

/// The stream s has the entries 1 to 4; 1 and 2 are pending for the consumer c of the group g.
void fill_stream_and_group(TestStore& store) {
  for (const char* id : {"1", "2", "3", "4"})
    store(Words{"xadd", "s", id, "a", id});
  store("xgroup create s g 0");
  store("xreadgroup group g c count 2 streams s >");
  store.take_events();
}

TEST(StreamCommands, AddReadAndDeleteEntries) {
  TestStore store;
  expect_stream_replies(
      store,
      {
          {"xadd s nomkstream 1 a b", "nil"},
          {"xadd s 0-0 a b", "-ERR The ID specified in XADD must be greater than 0-0"},
          {"xadd s 1-x a b", "-ERR Invalid stream ID specified as stream command argument"},
          {"xadd s 1 a b c", "-ERR wrong number of arguments for 'xadd' command"},
          {"xtrim s maxlen 0", "0"},
          {"xdel s 1", "0"},
          {"exists s", "0"},
          {"xadd s 0-* a 007", "'0-1'"},
          {"xadd s 5-1 a -1 b \"\"", "'5-1'"},
          {"xadd s 5-* a 12", "'5-2'"},
          {"xadd s 5-2 a b",
           "-ERR The ID specified in XADD is equal or smaller than the target stream top item"},
          {"xlen s", "3"},
          {"xrange s - +", "[['0-1' ['a' '007']] ['5-1' ['a' '-1' 'b' '']] ['5-2' ['a' '12']]]"},
          {"xrange s (0-1 5 count 1", "[['5-1' ['a' '-1' 'b' '']]]"},
          {"xrevrange s + (5-1", "[['5-2' ['a' '12']]]"},
          {"xrange s - + count 0", "nil"},
          {"xrange s - (0-0", "-ERR invalid end ID for the interval"},
          {"xread count 1 streams s x 0 0", "[['s' [['0-1' ['a' '007']]]]]"},
          {"xread streams s +", "[['s' [['5-2' ['a' '12']]]]]"},
          {"xread streams s $", "nil"},
          {"xread streams s x 0",
           "-ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must"
           " be specified."},
          {"xdel s 5-2 x", "-ERR Invalid stream ID specified as stream command argument"},
          {"xdel s 5-2 5-2", "1"},
          {"xsetid s 5-1",
           "-ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"},
          {"xsetid s 18446744073709551615-18446744073709551615", "OK"},
          {"xadd s * a b",
           "-ERR The stream has exhausted the last possible ID, unable to add more items"},
          {"xtrim s maxlen 0", "2"},
          {"type s", "stream"},
          {"set w v", "OK"},
          {"xlen w", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
      });
}

TEST(StreamCommands, TrimByLengthOrId) {
  TestStore store;
  fill_stream_and_group(store);
  expect_stream_replies(
      store, {
                 {"xtrim s maxlen 1 limit 1",
                  "-ERR syntax error, LIMIT cannot be used without the special ~ option"},
                 {"xtrim s maxlen ~ 1 limit 1", "1"},
                 {"xtrim s minid 3", "1"},
                 {"xadd s maxlen ~ 2 5 a 5", "'5-0'"},
                 {"xrange s - +", "[['4-0' ['a' '4']] ['5-0' ['a' '5']]]"},
                 {"xreadgroup group g c streams s 0", "[['s' [['1-0' nil] ['2-0' nil]]]]"},
             });
}

TEST(StreamCommands, DeleteWithRegardToGroups) {
  TestStore store;
  fill_stream_and_group(store);
  expect_stream_replies(
      store,
      {
          {"xack s g 2 2 9", "1"},
          {"xtrim s maxlen 0 acked", "1"},
          {"xdelex s acked ids 3 1 2 3", "[2 -1 2]"},
          {"xdelex s delref ids 2 1 9", "[1 -1]"},
          {"xpending s g", "[0 nil nil nil]"},
          {"xreadgroup group g c streams s >", "[['s' [['3-0' ['a' '3']] ['4-0' ['a' '4']]]]]"},
          {"xackdel s g acked ids 2 3 1", "[1 -1]"},
          {"xtrim s maxlen 0 delref", "1"},
          {"xpending s g", "[0 nil nil nil]"},
          {"xdelex s ids 2 1", "-ERR The `numids` parameter must match the number of arguments"},
      });
}

TEST(StreamCommands, ManageGroupsAndConsumers) {
  TestStore store;
  fill_stream_and_group(store);
  expect_stream_replies(
      store,
      {
          {"xgroup create s g $", "-BUSYGROUP Consumer Group name already exists"},
          {"xgroup create x g $",
           "-ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may "
           "want to use the MKSTREAM option to create an empty stream automatically."},
          {"xgroup create x g $ mkstream", "OK"},
          {"xgroup create s a 3 entriesread 3", "OK"},
          {"xgroup createconsumer s g d", "1"},
          {"xgroup createconsumer s g d", "0"},
          {"xinfo groups s",
           "[['name' 'a' 'consumers' 0 'pending' 0 'last-delivered-id' '3-0' 'entries-read' 3 "
           "'lag' 1] ['name' 'g' 'consumers' 2 'pending' 2 'last-delivered-id' '2-0' "
           "'entries-read' 2 'lag' 2]]"},
          {"xgroup delconsumer s g c", "2"},
          {"xgroup setid s g 1", "OK"},
          {"xreadgroup group g d noack count 1 streams s >", "[['s' [['2-0' ['a' '2']]]]]"},
          {"xdel s 3", "1"},
          {"xgroup destroy s a", "1"},
          {"xinfo groups s",
           "[['name' 'g' 'consumers' 1 'pending' 0 'last-delivered-id' '2-0' 'entries-read' nil "
           "'lag' nil]]"},
          {"xinfo consumers s a", "-NOGROUP No such consumer group 'a' for key name 's'"},
          {"xreadgroup group g d streams s y > >",
           "-NOGROUP No such key 'y' or consumer group 'g' in XREADGROUP with GROUP option"},
          {"xpending s g", "[0 nil nil nil]"},
      });
}

TEST(StreamCommands, ClaimAndReleasePendingEntries) {
  TestStore store;
  fill_stream_and_group(store);
  expect_stream_replies(
      store, {
                 {"xclaim s g d 100000 1", "[]"},
                 {"xclaim s g d 0 1 3", "[['1-0' ['a' '1']]]"},
                 {"xclaim s g d 0 3 force justid", "['3-0']"},
                 {"xclaim s g d 0 1 idle x", "-ERR Invalid IDLE option argument for XCLAIM"},
                 {"xpending s g", "[3 '1-0' '3-0' [['c' '1'] ['d' '2']]]"},
                 {"xdel s 2", "1"},
                 {"xautoclaim s g e 0 - count 2", "['3-0' [['1-0' ['a' '1']]] ['2-0']]"},
                 {"xautoclaim s g e 0 (1-0 justid", "['0-0' ['3-0'] []]"},
                 {"xnack s g fatal ids 2 3 9", "1"},
                 {"xnack s g silent ids 1 1", "1"},
                 {"xpending s g - + 9", "[['1-0' '' -1 2] ['3-0' '' -1 9223372036854775807]]"},
                 {"xautoclaim s g f 100000 - justid", "['0-0' ['1-0' '3-0'] []]"},
                 {"xpending s g", "[2 '1-0' '3-0' [['f' '2']]]"},
             });
}

TEST(StreamCommands, TakeIdsAndIdleTimesFromTheLog) {
  TestStore store;
  fill_stream_and_group(store);
  store.pass(500);
  expect_stream_replies(
      store,
      {
          {"xadd t * a b", "'1800000000500-0'"},
          {"xadd t * a b", "'1800000000500-1'"},
          {"xpending s g idle 501 - + 9", "[]"},
          {"xpending s g idle 500 - + 1 c", "[['1-0' 'c' 500 1]]"},
          {"xinfo consumers s g", "[['name' 'c' 'pending' 2 'idle' 500 'inactive' 500]]"},
          {"xclaim s g c 500 2 idle 900 retrycount 7 justid", "['2-0']"},
          {"xreadgroup group g d claim 500 count 3 streams s >",
           "[['s' [['2-0' ['a' '2'] 900 7] ['1-0' ['a' '1'] 500 1] ['3-0' ['a' '3'] 0 0]]]]"},
      });
  const std::string before = store("xinfo stream s full");
  store.reload();
  EXPECT_EQ(store("xinfo stream s full"), before);
}

TEST(StreamCommands, AddAMessageOfAProducerOnceWithinItsLimits) {
  TestStore store;
  expect_stream_replies(store, {
                                   {"xadd s idmpauto p * a 1 b 2", "'1800000000000-0'"},
                                   {"xadd s idmpauto p * b 2 a 1", "'1800000000000-0'"},
                                   {"xadd s idmpauto p * a 2 b 1", "'1800000000000-1'"},
                                   {"xcfgset s idmp-maxsize 1 idmp-duration 2", "OK"},
                                   {"xadd s idmp p x * a b", "'1800000000000-2'"},
                                   {"xadd s idmp p y * a b", "'1800000000000-3'"},
                                   {"xadd s idmp q y * a b", "'1800000000000-4'"},
                                   {"xadd s idmp p x * a b", "'1800000000000-5'"},
                               });
  store.reload();
  store.pass(1999);
  EXPECT_EQ(store("xadd s idmp q y * a b"), "'1800000000000-4'");
  store.pass(1);
  EXPECT_EQ(store("xadd s idmp q y * a b"), "'1800000002000-0'");
}

TEST(StreamCommands, ResolveTheEndOfAStreamBeforeXreadWaits) {
  TestStore store;
  fill_stream_and_group(store);
  const Replies replies = store.run({words_of("xread block 70 streams s x $ +")});
  ASSERT_EQ(replies.end, Replies::End::waits);
  EXPECT_EQ(replies.wait->timeout.count(), 70);
  EXPECT_EQ(replies.wait->keys, words_of("s x"));
  EXPECT_EQ(replies.wait->arguments, words_of("xread block 70 streams s x 4-0 0-0"));
}

TEST(StreamCommands, CauseNoEntryForAnIdleConsumer) {
  TestStore store;
  fill_stream_and_group(store);
  const auto read = [&](std::string_view line) {
    return store.as_read(store.batch_of({words_of(line)}));
  };
  EXPECT_EQ(read("xreadgroup group g c block 0 streams s >").end, Replies::End::needs_log);
  store("xgroup setid s g $");
  store.pass(30);
  EXPECT_EQ(read("xreadgroup group g c block 0 streams s >").end, Replies::End::waits);
  EXPECT_EQ(read("xreadgroup group g c block 0 streams s 2").end, Replies::End::done);
  EXPECT_EQ(read("xreadgroup group g new block 0 streams s >").end, Replies::End::needs_log);
  const Replies claim = read("xreadgroup group g c block 0 claim 100 streams s >");
  ASSERT_EQ(claim.end, Replies::End::waits);
  EXPECT_EQ(claim.wait->retry_after.count(), 70);
}

TEST(StreamCommands, HaveTheEventsOfRedis) {
  TestStore store;
  for (const char* line : {"xgroup create s g 0 mkstream", "xadd s 1 a b", "xadd s maxlen 1 2 a b",
                           "xreadgroup group g c streams s >", "xack s g 2", "xdel s 1", "xdel s 2",
                           "xsetid s 3", "xgroup delconsumer s g c", "xgroup destroy s g"}) {
    store(line);
  }
  EXPECT_EQ(store.take_events(),
            "xgroup-create:s xadd:s xadd:s xtrim:s xgroup-createconsumer:s xdel:s xsetid:s "
            "xgroup-delconsumer:s xgroup-destroy:s");
}

TEST(StreamCommands, ReplyWithAMapOfStreamsInResp3) {
  TestStore store;
  fill_stream_and_group(store);
  store.context.protocol = Protocol::resp3;
  EXPECT_EQ(store("xread streams s 3"), "{'s' [['4-0' ['a' '4']]]}");
}

}  // namespace
}  // namespace proa::kv
