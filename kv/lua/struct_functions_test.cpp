#include <gtest/gtest.h>

#include "kv/lua/test_lua.hpp"

// The expected values are those of Redis 8.8, unless a test says otherwise.

namespace proa::kv::lua {
namespace {

TEST(Struct, PacksNumbersInBothOrders) {
  TestLua lua;
  EXPECT_EQ(lua("struct.pack('bB h >H i3', -1, 255, -2, 2, 1)"),
            "<ff><ff><fe><ff><00><02><00><00><01>");
  EXPECT_EQ(lua("struct.pack('iL', -3, 2^63)"), "<fd><ff><ff><ff><00><00><00><00><00><00><00><80>");
  EXPECT_EQ(lua("struct.pack('>f<d', 0.5, 0.5)"), "?<00><00><00><00><00><00><00><00><00><e0>?");
  EXPECT_EQ(lua("struct.pack('i9', -2)"), "<fe><ff><ff><ff><ff><ff><ff><ff><00>");
  EXPECT_EQ(lua("struct.pack('bbb', 1.9, -1.9, '7')"), "<01><ff><07>");
  EXPECT_EQ(lua("struct.pack('>LL', 1e30, 0/0)"),
            "<00><00><00><00><00><00><00><00><80><00><00><00><00><00><00><00>");
}

TEST(Struct, PacksStringsAndAligns) {
  TestLua lua;
  EXPECT_EQ(lua("struct.pack('c c3 c0 s x', 'ab', 'abcd', 'xy', 'z')"), "aabcxyz<00><00>");
  EXPECT_EQ(lua("struct.pack('!2 b i', 1, 2)"), "<01><00><02><00><00><00>");
  EXPECT_EQ(lua("struct.pack('! b c4 s h', 1, 'abcd', 'x', 2)"), "<01>abcdx<00><00><02><00>");
  EXPECT_EQ(lua("struct.size('bhilTfdc5x'), struct.size('!bd'), struct.size('!bi16')"),
            "41 | 16 | 24");
}

TEST(Struct, UnpacksFieldsAndTheNextPosition) {
  TestLua lua;
  EXPECT_EQ(lua(R"(struct.unpack('bBi3I3lL', ('\255'):rep(24)))"),
            "-1 | 255 | -1 | 16777215 | -1 | 1.8446744073709552e+19 | 25");
  EXPECT_EQ(lua(R"(struct.unpack('bc0sx>h', '\2abcd\0.\1\2'))"), "ab | cd | 258 | 10");
  EXPECT_EQ(lua(R"(struct.unpack('!4i', '\1\0\0\0\2\0\0\0', 2))"), "2 | 9");
  EXPECT_EQ(lua(R"(type((struct.unpack('>d', '\255\250\0\0\0\0\0\1'))))"), "number");
}

TEST(Struct, UnpacksWhatRedissonPacks) {
  TestLua lua;
  EXPECT_EQ(lua("struct.unpack('dLc0', struct.pack('dLc0', 1700000000000, 5, 'value'))"),
            "1700000000000 | value | 22");
  EXPECT_EQ(lua("struct.unpack('Bc0I', struct.pack('Bc0I', 2, 'id', 7))"), "id | 7 | 8");
}

TEST(Struct, RefusesWrongFormats) {
  TestLua lua;
  EXPECT_EQ(lua("struct.pack('q', 1)"),
            "error: bad argument #1 to 'pack' (invalid format option 'q')");
  EXPECT_EQ(lua("struct.pack('i33', 1)"), "error: integral size 33 is larger than limit of 32");
  EXPECT_EQ(lua("struct.size('c2147483648')"), "error: integral size overflow");
  EXPECT_EQ(lua("struct.size('!3')"), "error: alignment 3 is not a power of 2");
  EXPECT_EQ(lua("struct.size('s')"),
            "error: bad argument #1 to 'size' (option 's' has no fixed size)");
  EXPECT_EQ(lua("struct.size('c0')"),
            "error: bad argument #1 to 'size' (option 'c0' has no fixed size)");
}

TEST(Struct, RefusesDataThatDoesNotFit) {
  TestLua lua;
  EXPECT_EQ(lua("struct.pack('c3', 'a')"), "error: bad argument #3 to 'pack' (string too short)");
  EXPECT_EQ(lua("struct.pack('b')"), "error: bad argument #2 to 'pack' (number expected, got nil)");
  EXPECT_EQ(lua("struct.unpack('h', 'a')"),
            "error: bad argument #2 to 'unpack' (data string too short)");
  EXPECT_EQ(lua("struct.unpack('b', 'a', 3)"),
            "error: bad argument #2 to 'unpack' (data string too short)");
  EXPECT_EQ(lua("struct.unpack('b', 'a', -1)"),
            "error: bad argument #2 to 'unpack' (data string too short)");
  EXPECT_EQ(lua("struct.unpack('b', 'a', 0)"),
            "error: bad argument #3 to 'unpack' (offset must be 1 or greater)");
  EXPECT_EQ(lua(R"(struct.unpack('bc0', '\255abc'))"),
            "error: bad argument #2 to 'unpack' (data string too short)");
  EXPECT_EQ(lua("struct.unpack('c0', 'abc')"), "error: format 'c0' needs a previous size");
  EXPECT_EQ(lua("struct.unpack('s', 'abc')"), "error: unfinished string in data");
  EXPECT_EQ(lua("struct.unpack(('b'):rep(9000), ('b'):rep(9000))"),
            "error: stack overflow (too many results)");
}

}  // namespace
}  // namespace proa::kv::lua
