#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>

#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

void expect_bitmap_replies(TestStore& store,
                           std::initializer_list<std::pair<const char*, const char*>> lines) {
  for (const auto& [command, reply] : lines)
    EXPECT_EQ(store(command), reply) << command;
}

TEST(BitmapCommands, SetCountAndFindBits) {
  TestStore store;
  expect_bitmap_replies(
      store,
      {
          {"bitpos k 0", "0"},
          {"setbit k 4294967296 1", "-ERR bit offset is not an integer or out of range"},
          {"setbit k 0 2", "-ERR bit is not an integer or out of range"},
          {"setbit k 200 0", "0"},
          {"strlen k", "26"},
          {"bitpos k 1", "-1"},
          {"setbit k 3 1", "0"},
          {"setbit k 3 1", "1"},
          {"setbit k 190 1", "0"},
          {"getbit k 190", "1"},
          {"getbit k 4294967295", "0"},
          {"bitcount k", "2"},
          {"bitcount k 1 -1", "1"},
          {"bitcount k 4 190 bit", "1"},
          {"bitcount k -50 -60", "0"},
          {"bitcount k 1", "-ERR syntax error"},
          {"bitpos k 1 1", "190"},
          {"bitpos k 1 4 189 bit", "-1"},
          {"bitfield f set i16 0 -1", "[0]"},
          {"bitpos f 0", "16"},
          {"bitpos f 0 0 -1", "-1"},
          {"rpush l x", "1"},
          {"getbit l 0", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
      });
}

TEST(BitmapCommands, CombineStrings) {
  TestStore store;
  expect_bitmap_replies(
      store,
      {
          {"mset a 57 b 6 c 4", "OK"},
          {"bitop and d a b c", "2"},
          {"bitfield_ro d get u16 0", "[13312]"},
          {"bitop or d a b c", "2"},
          {"bitfield_ro d get u16 0", "[14135]"},
          {"bitop xor d a b c", "2"},
          {"bitfield_ro d get u16 0", "[14135]"},
          {"bitop diff d a b c", "2"},
          {"bitfield_ro d get u16 0", "[311]"},
          {"bitop diff1 d a b c", "2"},
          {"bitfield_ro d get u16 0", "[512]"},
          {"bitop andor d a b c", "2"},
          {"bitfield_ro d get u16 0", "[13312]"},
          {"bitop one d a b c", "2"},
          {"bitfield_ro d get u16 0", "[823]"},
          {"bitop not a a", "2"},
          {"bitfield_ro a get u16 0", "[51912]"},
          {"bitop not d a b", "-ERR BITOP NOT must be called with a single source key."},
          {"bitop diff d a", "-ERR BITOP DIFF must be called with at least two source keys."},
          {"bitop or d x y", "0"},
          {"exists d", "0"},
          {"setbit long 9000 1", "0"},
          {"bitop xor d long b", "1126"},
          {"bitcount d", "5"},
          {"bitpos d 1 1", "9000"},
      });
}

TEST(BitmapCommands, CombineALongStringWithManyShortOnesQuickly) {
  TestStore store;
  store("setbit long 8000000 1");
  store("setbit long 4100 1");
  store("setbit short 4100 1");
  EXPECT_EQ(store("bitop and result long long short"), "1000001");
  EXPECT_EQ(store("bitcount result"), "1");
  Words words = words_of("bitop one result absent short long");
  words.resize(50'000, "absent");
  EXPECT_EQ(store(words), "1000001");
  EXPECT_EQ(store("bitpos result 1"), "8000000");
}

TEST(BitmapCommands, WrapSaturateOrRefuseFields) {
  TestStore store;
  expect_bitmap_replies(
      store,
      {
          {"bitfield k get u8 0", "[0]"},
          {"exists k", "0"},
          {"bitfield k set u8 #1 257 get u8 8 incrby i5 100 17", "[0 1 -15]"},
          {"bitfield k overflow sat incrby u8 8 999 incrby u8 8 -999 set u8 8 -1 set i8 8 -200 "
           "get i8 8",
           "[255 0 0 -1 -128]"},
          {"bitfield k overflow fail incrby i8 8 -1 incrby i8 8 255", "[nil 127]"},
          {"bitfield k set i64 3 9223372036854775807 incrby i64 3 1 overflow sat incrby i64 3 -1",
           "[285978576338026496 -9223372036854775808 -9223372036854775808]"},
          {"bitfield k get u64 0",
           "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not "
           "supported but i64 is."},
          {"bitfield k get i64 #144115188075855872",
           "-ERR bit offset is not an integer or out of range"},
          {"bitfield x set u8 0 1 overflow no", "-ERR Invalid OVERFLOW type specified"},
          {"exists x", "0"},
          {"bitfield_ro k set u8 0 1", "-ERR BITFIELD_RO only supports the GET subcommand"},
      });
}

TEST(BitmapCommands, ExtendNoStringBeyondItsLimit) {
  TestStore store;
  EXPECT_EQ(store("bitfield k set u2 4294967295 1"),
            "-ERR bit offset is not an integer or out of range");
  EXPECT_EQ(store("exists k"), "0");
}

TEST(BitmapCommands, HaveAnEventOnlyForAChange) {
  TestStore store;
  for (const char* line : {"setbit a 1 0", "setbit a 1 0", "bitfield a set u2 0 0",
                           "bitfield a set u2 0 1", "bitop not b a", "bitop not b c"}) {
    store(line);
  }
  EXPECT_EQ(store.take_events(), "setbit:a setbit:a set:b del:b");
}

}  // namespace
}  // namespace proa::kv
