#include <gtest/gtest.h>

#include "kv/lua/test_lua.hpp"

// The expected values are those of Redis 8.8, unless a test says otherwise.

namespace proa::kv::lua {
namespace {

TEST(Cmsgpack, PacksEachNumberInItsShortestForm) {
  TestLua lua;
  EXPECT_EQ(lua("cmsgpack.pack(0, 127, 128, 255, 256, 65535, 65536)"),
            "<00><7f><cc><80><cc><ff><cd><01><00><cd><ff><ff><ce><00><01><00><00>");
  EXPECT_EQ(lua("cmsgpack.pack(2^32 - 1, 2^32, 2^63)"),
            "<ce><ff><ff><ff><ff><cf><00><00><00><01><00><00><00><00><ca>_<00><00><00>");
  EXPECT_EQ(lua("cmsgpack.pack(-1, -32, -33, -128, -129, -32768, -32769)"),
            "<ff><e0><d0><df><d0><80><d1><ff><7f><d1><80><00><d2><ff><ff><7f><ff>");
  EXPECT_EQ(lua("cmsgpack.pack(-2^31, -2^31 - 1)"),
            "<d2><80><00><00><00><d3><ff><ff><ff><ff><7f><ff><ff><ff>");
  EXPECT_EQ(lua("cmsgpack.pack(0.5, 0.1, 1/0)"),
            "<ca>?<00><00><00><cb>?<b9><99><99><99><99><99><9a><ca><7f><80><00><00>");
}

TEST(Cmsgpack, PacksStringsAndTablesWithTheirSizes) {
  TestLua lua;
  EXPECT_EQ(lua("cmsgpack.pack(nil, true, false, '', {}, cjson.null, type)"),
            "<c0><c3><c2><a0><90><c0><c0>");
  EXPECT_EQ(lua("cmsgpack.pack({1, 2}, {[2] = 1}, {a = 1}, {[0] = 1})"),
            "<92><01><02><81><02><01><81><a1>a<01><81><00><01>");
  EXPECT_EQ(lua("cmsgpack.pack(('a'):rep(31)):sub(1, 2)"), "<bf>a");
  EXPECT_EQ(lua("cmsgpack.pack(('a'):rep(32)):sub(1, 3)"), "<d9> a");
  EXPECT_EQ(lua("cmsgpack.pack(('a'):rep(256)):sub(1, 4)"), "<da><01><00>a");
  EXPECT_EQ(lua("cmsgpack.pack(('a'):rep(65536)):sub(1, 6)"), "<db><00><01><00><00>a");
  EXPECT_EQ(lua("cmsgpack.pack({('a'):rep(16):byte(1, -1)}):sub(1, 4)"), "<dc><00><10>a");
  EXPECT_EQ(lua("cmsgpack.pack()"),
            "error: bad argument #0 to 'pack' (MessagePack pack needs input.)");
}

TEST(Cmsgpack, PacksATableBelowSixteenOthersAsNil) {
  TestLua lua;
  EXPECT_EQ(lua("local t = {} t[1] = t return cmsgpack.pack(t)"),
            "<91><91><91><91><91><91><91><91><91><91><91><91><91><91><91><91><c0>");
}

TEST(Cmsgpack, UnpacksAllValues) {
  TestLua lua;
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\1\255\192\195\162ab\147\1\192\2\129\161a\144'))"),
            "1 | -1 | nil | true | ab | {1,3=2} | {a={}}");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\203\66\120\188\254\86\128\0\0\208\5\217\1a'))"),
            "1700000000000 | 5 | a");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\207' .. ('\255'):rep(8)))"), "-1");
  EXPECT_EQ(lua("cmsgpack.unpack('')"), "");
}

// LuaJIT keeps its pointers in the bits of such numbers.
TEST(Cmsgpack, UnpacksAnyNanAsANumber) {
  TestLua lua;
  EXPECT_EQ(lua(R"(type(cmsgpack.unpack('\203\255\250\0\0\0\0\0\1')))"), "number");
}

TEST(Cmsgpack, UnpacksFromAnOffset) {
  TestLua lua;
  EXPECT_EQ(lua(R"(cmsgpack.unpack_one('\1\2\3'))"), "1 | 1");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_one('\1\2\3', 2))"), "-1 | 3");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_one('\1\2\3', 3))"), "-1");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_one('\1\2\3', 4))"),
            "error: Start offset 4 greater than input length 3.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_one('\1\2\3', -1))"),
            "error: Invalid request to unpack with offset of -1 and limit of 3.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_limit('\1\2\3', 2))"), "2 | 1 | 2");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_limit('\1\2\3', 5, 1))"), "-1 | 2 | 3");
  EXPECT_EQ(lua(R"(cmsgpack.unpack_limit('\1\2\3', 0))"), "1 | 2 | 3");
}

TEST(Cmsgpack, RefusesWrongInput) {
  TestLua lua;
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\193'))"), "error: Bad data format in input.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\196\1a'))"), "error: Bad data format in input.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\212\0\0'))"), "error: Bad data format in input.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\146\1'))"), "error: Missing bytes in input.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack(('\221\255\255\255\255'):rep(1000)))"),
            "error: Missing bytes in input.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\219\255\255\255\255'))"), "error: Missing bytes in input.");
  EXPECT_EQ(lua(R"(cmsgpack.unpack('\129\192\1'))"), "error: table index is nil");
  EXPECT_EQ(lua(R"((pcall(cmsgpack.unpack, ('\1'):rep(9000))))"), "false");
}

// Redis goes on to a depth of about 4000.
TEST(Cmsgpack, LimitsNesting) {
  TestLua lua;
  EXPECT_EQ(lua(R"(type(cmsgpack.unpack(('\129\1'):rep(2000) .. '\1')))"), "table");
  EXPECT_EQ(lua(R"(cmsgpack.unpack(('\145'):rep(2001) .. '\1'))"),
            "error: stack overflow (more than 2000 nested arrays or maps)");
}

TEST(Cmsgpack, UnpacksWhatItPacks) {
  TestLua lua;
  EXPECT_EQ(lua(R"(
    local numbers, list, map = {}, {}, {}
    for bit = 0, 70 do numbers[bit] = {2^bit, 2^bit - 1, -2^bit, -2^bit - 1, 2^bit / 3} end
    for index = 1, 66000 do list[index], map[-index] = index, true end
    local n, l, m = cmsgpack.unpack(cmsgpack.pack(numbers, list, map))
    return shown(n) == shown(numbers), #l, l[66000], m[-1], m[-66000])"),
            "true | 66000 | 66000 | true | true");
}

}  // namespace
}  // namespace proa::kv::lua
