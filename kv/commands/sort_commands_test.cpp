#include "kv/commands/sorted_set_steps_test.hpp"

namespace proa::kv {
namespace {

TEST(SortCommands, OrderByNumbersOrBytes) {
  TestStore store;
  expect_recorded(
      store, {
                 {"RPUSH l 10 9 1e1 -1", "4", "rpush:l"},
                 {"SORT l", "['-1' '9' '10' '1e1']"},
                 {"SORT l ALPHA DESC", "['9' '1e1' '10' '-1']"},
                 {"SORT_RO l LIMIT 1 2", "['9' '10']"},
                 {"SORT l LIMIT 4 1", "[]"},
                 {"SORT l BY none DESC LIMIT 1 -1", "['1e1' '9' '10']"},
                 {"SORT l LIMIT 0 x", "-ERR value is not an integer or out of range"},
                 {"SORT_RO l STORE d", "-ERR syntax error"},
                 {"SADD s 3 20 100", "3", "sadd:s"},
                 {"SORT s DESC", "['100' '20' '3']"},
                 {"SORT s BY none STORE d", "3", "sortstore:d"},
                 {"LRANGE d 0 -1", "['100' '20' '3']"},
                 {"SORT none STORE d", "0", "del:d"},
                 {"ZADD z 1 b 2 a", "2", "zadd:z"},
                 {"SORT z BY none", "['b' 'a']"},
                 {"SORT z", "-ERR One or more scores can't be converted into double"},
                 {"SET t x", "OK", "set:t"},
                 {"SORT t", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
             });
}

TEST(SortCommands, RefuseToStoreTooMuchOfOtherKeys) {
  constexpr std::string_view kTooLarge = "-ERR the result of GET is too large to store";
  TestStore store;
  store("RPUSH l 1 1 1");
  store("SETRANGE v1 33554431 x");
  EXPECT_EQ(store("SORT l GET v* GET v* GET v* STORE l"), kTooLarge);
  store("APPEND v1 x");  // longer than an element may be
  EXPECT_EQ(store("SORT l LIMIT 0 1 GET v* STORE l"), kTooLarge);
  EXPECT_EQ(store("LRANGE l 0 -1"), "['1' '1' '1']");
}

TEST(SortCommands, ReadOtherKeysByPatterns) {
  TestStore store;
  expect_recorded(
      store, {
                 {"RPUSH l c a b", "3", "rpush:l"},
                 {"SET w_a 2", "OK", "set:w_a"},
                 {"SET w_b 1", "OK", "set:w_b"},
                 {"HSET h_a f x", "1", "hset:h_a"},
                 {"HSET h_c f y", "1", "hset:h_c"},
                 {"SORT l BY w_*", "['c' 'b' 'a']"},
                 {"SORT l BY h_*->f ALPHA DESC", "['c' 'a' 'b']"},
                 {"SORT l BY none_* ALPHA", "['c' 'a' 'b']"},
                 {"SORT l BY h_*->f", "-ERR One or more scores can't be converted into double"},
                 {"SORT l ALPHA GET # GET w_* GET h_*", "['a' '2' nil 'b' '1' nil 'c' nil nil]"},
                 {"SORT l ALPHA GET h_*->f STORE l", "3", "sortstore:l"},
                 {"LRANGE l 0 -1", "['x' '' 'y']"},
             });
}

}  // namespace
}  // namespace proa::kv
