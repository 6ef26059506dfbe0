#include <cstddef>
#include <set>
#include <string>

#include "kv/commands/sorted_set_steps_test.hpp"

namespace proa::kv {
namespace {

TEST(SortedSetCommands, AddChangeAndRemoveMembers) {
  TestStore store;
  expect_recorded(
      store,
      {
          {"ZADD z XX 1 a", "0"},
          {"EXISTS z", "0"},
          {"ZADD z 1 a 2 b -0 c", "3", "zadd:z"},
          {"ZADD z 1 a", "0"},
          {"ZADD z NX CH 5 a 3 d", "1", "zadd:z"},
          {"ZADD z XX CH 5 a 4 e", "1", "zadd:z"},
          {"ZADD z GT CH 4 a 2.5 b", "1", "zadd:z"},
          {"ZADD z LT INCR 1 a", "nil"},
          {"ZADD z LT INCR -0.5 a", "'4.5'", "zincr:z"},
          {"ZINCRBY z inf d", "'inf'", "zincr:z"},
          {"ZINCRBY z -inf d", "-ERR resulting score is not a number (NaN)"},
          {"ZADD z 9 a x b", "-ERR value is not a valid float"},
          {"ZMSCORE z a b c d e", "['4.5' '2.5' '0' 'inf' nil]"},
          {"ZADD z NX XX 1 a", "-ERR XX and NX options at the same time are not compatible"},
          {"ZADD z GT LT 1 a",
           "-ERR GT, LT, and/or NX options at the same time are not compatible"},
          {"ZADD z INCR 1 a 2 b", "-ERR INCR option supports a single increment-element pair"},
          {"ZADD z NX CH", "-ERR syntax error"},
          {"ZRANK z b", "1"},
          {"ZREVRANK z b WITHSCORE", "[2 '2.5']"},
          {"ZRANK z e WITHSCORE", "nil"},
          {"ZRANK z b x", "-ERR syntax error"},
          {"ZSCAN z 0 MATCH [ab]", "['0' ['b' '2.5' 'a' '4.5']]"},
          {"ZRANDMEMBER z 9", "['d' 'a' 'b' 'c']"},
          {"ZREM z a e", "1", "zrem:z"},
          {"ZCARD z", "3"},
          {"ZREM z b c d", "3", "zrem:z del:z"},
          {"ZRANDMEMBER z", "nil"},
          {"SET z x", "OK", "set:z"},
          {"ZSCORE z a", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
      });
}

TEST(SortedSetCommands, SelectRangesOfRanksAndScores) {
  TestStore store;
  expect_recorded(store, {
                             {"ZADD z -inf a -1 b 0 c 0 d 2 e inf f", "6", "zadd:z"},
                             {"ZRANGE z 1 -4 WITHSCORES", "['b' '-1' 'c' '0']"},
                             {"ZREVRANGE z -99 1", "['f' 'e']"},
                             {"ZRANGE z 6 9", "[]"},
                             {"ZRANGEBYSCORE z -0 -0", "['c' 'd']"},
                             {"ZRANGEBYSCORE z (-inf (0", "['b']"},
                             {"ZRANGEBYSCORE z (-0 +inf", "['e' 'f']"},
                             {"ZRANGE z inf -1 BYSCORE REV LIMIT 1 2", "['e' 'd']"},
                             {"ZRANGEBYSCORE z -inf inf LIMIT -1 2", "[]"},
                             {"ZREVRANGEBYSCORE z 0 -inf LIMIT 2 -1", "['b' 'a']"},
                             {"ZCOUNT z (inf inf", "0"},
                             {"ZCOUNT z \"\" (inf", "3"},
                             {"ZCOUNT z nan 1", "-ERR min or max is not a float"},
                             {"ZRANGE z 0 1 LIMIT 0 1",
                              "-ERR syntax error, LIMIT is only supported in combination with "
                              "either BYSCORE or BYLEX"},
                             {"ZRANGE z 0 1 REV REV", "-ERR syntax error"},
                             {"ZRANGESTORE y z 0 2 REV", "3", "zrangestore:y"},
                             {"ZRANGE y 0 -1", "['d' 'e' 'f']"},
                             {"ZRANGESTORE y z 5 6 BYSCORE", "0", "del:y"},
                             {"ZREMRANGEBYSCORE z (0 2", "1", "zremrangebyscore:z"},
                             {"ZREMRANGEBYRANK z 9 9", "0"},
                             {"ZREMRANGEBYRANK z 0 -1", "5", "zremrangebyrank:z del:z"},
                         });
}

TEST(SortedSetCommands, SelectRangesOfNames) {
  TestStore store;
  expect_recorded(store,
                  {
                      {"ZADD z 0 \"\" 0 a 0 b 0 c", "4", "zadd:z"},
                      {"ZRANGEBYLEX z ( [b", "['a' 'b']"},
                      {"ZREVRANGEBYLEX z + - LIMIT 1 2", "['b' 'a']"},
                      {"ZLEXCOUNT z [ +", "4"},
                      {"ZLEXCOUNT z + -", "0"},
                      {"ZLEXCOUNT z a b", "-ERR min or max not valid string range item"},
                      {"ZRANGE z - + BYLEX WITHSCORES",
                       "-ERR syntax error, WITHSCORES not supported in combination with BYLEX"},
                      {"ZREMRANGEBYLEX z [a (c", "2", "zremrangebylex:z"},
                      {"ZADD y 1 one 2 two 3 three", "3", "zadd:y"},
                      {"ZRANGEBYLEX y [p +", "['two' 'three']"},
                  });
}

TEST(SortedSetCommands, PopFromBothEnds) {
  TestStore store;
  store.context.protocol = Protocol::resp3;
  expect_recorded(
      store,
      {
          {"ZADD z 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h", "8", "zadd:z"},
          {"ZPOPMIN z", "['a' 1d]", "zpopmin:z"},
          {"ZPOPMAX z 2", "[['h' 8d] ['g' 7d]]", "zpopmax:z"},
          {"ZPOPMAX z 0", "[]"},
          {"ZPOPMAX z -1", "-ERR value is out of range, must be positive"},
          {"BZPOPMAX none z 0", "['z' 'f' 6d]", "zpopmax:z"},
          {"BZPOPMIN z 0", "['z' 'b' 2d]", "zpopmin:z"},
          {"ZMPOP 2 none z MAX", "['z' [['e' 5d]]]", "zpopmax:z"},
          {"BZMPOP 0 1 z MIN COUNT 9", "['z' [['c' 3d] ['d' 4d]]]", "zpopmin:z del:z"},
          {"ZMPOP 1 z MIN", "nil"},
          {"SET s x", "OK", "set:s"},
          {"BZPOPMIN z s 0", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
          {"BZPOPMIN z -1", "-ERR timeout is negative"},
      });
}

TEST(SortedSetCommands, CombineSortedSetsAndSets) {
  TestStore store;
  expect_recorded(
      store,
      {
          {"ZADD a 0.1 1 2 2 inf 3", "3", "zadd:a"},
          {"ZADD b 0.2 1 -inf 3", "2", "zadd:b"},
          {"SADD s 1 2 4 5", "4", "sadd:s"},
          {"ZUNION 4 s a b none WITHSCORES", "['3' '0' '4' '1' '5' '1' '1' '1.3' '2' '3']"},
          {"ZINTER 3 s a b WEIGHTS 0.3 1 1 WITHSCORES", "['1' '0.6000000000000001']"},
          {"ZINTER 2 a b AGGREGATE MIN WITHSCORES", "['3' '-inf' '1' '0.1']"},
          {"ZUNION 2 a b WEIGHTS 0 1 AGGREGATE MAX WITHSCORES", "['2' '0' '3' '0' '1' '0.2']"},
          {"ZUNION 2 a b AGGREGATE COUNT WITHSCORES", "['2' '1' '1' '2' '3' '2']"},
          {"ZDIFF 2 s a WITHSCORES", "['4' '1' '5' '1']"},
          {"ZINTERCARD 2 a s", "2"},
          {"ZINTERCARD 2 a s LIMIT 1", "1"},
          {"ZUNIONSTORE a 2 a s", "5", "zunionstore:a"},
          {"ZINTERSTORE s 2 a s", "4", "zinterstore:s"},
          {"ZDIFFSTORE s 2 s a", "0", "del:s"},
          {"ZUNION 0 a", "-ERR at least 1 input key is needed for 'zunion' command"},
          {"ZUNION 2 a", "-ERR syntax error"},
          {"ZDIFF 1 a WEIGHTS 1", "-ERR syntax error"},
          {"ZUNION 1 a WEIGHTS x", "-ERR weight value is not a float"},
          {"SET s x", "OK", "set:s"},
          {"ZINTER 2 none s", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
      });
}

TEST(SortedSetCommands, SubtractSmallerAndLargerInputs) {
  TestStore store;
  store("ZADD z 4 1 3 2 2 3 1 4");
  store("SADD small 1 9");
  store("SADD large 1 3 7 8 9");
  EXPECT_EQ(store("ZDIFF 5 z small none large small WITHSCORES"), "['4' '1' '2' '3']");
  EXPECT_EQ(store("ZDIFF 3 large small z"), "['7' '8']");
}

TEST(SortedSetCommands, WaitWithoutAnEntryUntilThereIsAMember) {
  TestStore store;
  for (const char* command : {"BZPOPMIN a b 1.5", "BZPOPMAX a b 1.5", "BZMPOP 1.5 2 a b MIN"}) {
    const Replies replies = store.as_read(store.batch_of({words_of(command)}));
    ASSERT_EQ(replies.end, Replies::End::waits) << command;
    EXPECT_EQ(replies.bytes.text, "*-1\r\n");
    EXPECT_EQ(replies.wait->timeout.count(), 1500);
    EXPECT_EQ(replies.wait->keys, (Words{"a", "b"}));
  }
  store("ZADD b 1 m");
  EXPECT_EQ(store.as_read(store.batch_of({words_of("BZPOPMIN a b 0")})).end,
            Replies::End::needs_log);
}

TEST(SortedSetCommands, ScanAndSearchALargeSet) {
  TestStore store;
  for (int i = 100; i < 400; ++i)
    store("ZADD z 0 m" + std::to_string(i));
  EXPECT_EQ(store("ZRANGEBYLEX z (m199 [m3 LIMIT 98 5"), "['m298' 'm299']");
  EXPECT_EQ(store("ZREVRANGEBYLEX z [m101 -"), "['m101' 'm100']");

  std::set<std::string> seen;
  std::string cursor = "0";
  do {
    std::string reply = store("ZSCAN z " + cursor);
    std::erase_if(reply, [](char c) { return c == '[' || c == ']' || c == '\''; });
    const Words words = words_of(reply);
    ASSERT_LT(words.size(), 100U);
    cursor = words[0];
    for (std::size_t at = 1; at < words.size(); at += 2)
      seen.insert(words[at]);
  } while (cursor != "0");
  EXPECT_EQ(seen.size(), 300U);
}

}  // namespace
}  // namespace proa::kv
