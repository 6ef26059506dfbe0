#include <gtest/gtest.h>

#include <string>

#include "kv/lua/test_lua.hpp"

// Goal: no function of the libraries escapes the limits of a script. Method: calls that would take
// hours or all memory. TestLua also asserts that all memory is given back.

namespace proa::kv::lua {
namespace {

/// `shared` has 2^45 paths, and `sparse` a length of 2^29.
constexpr const char* kCostlyTables = R"(
  shared = {}
  for _ = 1, 15 do shared = {shared, shared, shared, shared, shared, shared, shared, shared} end
  sparse = {}
  for index = 1, 70 do sparse[-index] = 1 end  -- leaves room, so that no array part is made
  for bit = 0, 29 do sparse[2^bit] = 1 end
  long = ('a'):rep(1e5)
  return #sparse == 2^29)";

TEST(LuaLibraries, EndALongCallAtTheLimitOfTime) {
  TestLua lua;
  ASSERT_EQ(lua(kCostlyTables), "true");
  lua.checks_max = 20;
  for (const std::string code : {
           "cjson.encode(shared)",
           "cjson.encode_sparse_array(false, 0) cjson.encode({[2^31 - 1] = 1})",
           "cjson.decode('[' .. ('1,'):rep(1e6) .. '1]')",
           R"(cjson.decode('"' .. ('\\n'):rep(1e6) .. '"'))",
           "cmsgpack.pack(shared)",
           R"(cmsgpack.unpack('\221\255\255\255\255' .. ('\192'):rep(1e6)))",
           "struct.size(('b'):rep(1e6))",
           "long:find('.-.-.-.-b')",
           "long:find('a*$.')",
           "long:match(('a?'):rep(60) .. 'b')",
           "long:gmatch('%bab')()",
           "long:gsub('(a*)%1b', '')",
           "long:gsub('', ('%0'):rep(1e5))",
           "long:sub(1, 99):gsub('.', string.upper)",  // each callback might take long
           "long:rep(100):find('b', 1, true)",
           "local t = {} for i = 1, 500 do t[i] = long end table.sort(t)",
           "table.sort(sparse, rawequal)",
           "table.foreachi(sparse, getmetatable)",
           "table.remove(sparse, 1)",  // shortens it
       }) {
    EXPECT_EQ(lua(code), "error: out of time") << code;
  }
}

TEST(LuaLibraries, EndALargeResultAtTheLimitOfMemory) {
  TestLua lua;
  ASSERT_EQ(lua(kCostlyTables), "true");
  lua.bytes_max = 1 << 20;
  for (const std::string code : {
           "cjson.encode(shared)",
           "cjson.decode('[' .. ('{},'):rep(5e4) .. '1]')",
           "cmsgpack.pack(shared)",
           R"(cmsgpack.unpack('\221\255\255\255\255' .. ('\144'):rep(1e5)))",
           "struct.pack(('s'):rep(9), long, long, long, long, long, long, long, long, long)",
           "long:gsub('.+', ('%0'):rep(1e4))",
           "long:match(long)",
           R"(local function f() ('ab'):gsub('.', function(c) return c == 'a' and long or f() end)
              end f())",
           "long:rep(1e4)",
           "table.concat({long:byte(1, 5000)}, long)",
       }) {
    EXPECT_EQ(lua(code), "error: not enough memory") << code;
  }
}

TEST(LuaLibraries, EndCallbacksThatCallThemWithoutEnd) {
  TestLua lua;
  EXPECT_EQ(lua("local function f() ('a'):gsub('a', f) end f()"), "error: C stack overflow");
  EXPECT_EQ(lua("local t = {} t[1], t[2] = t, t local function f() table.sort(t, f) end f()"),
            "error: C stack overflow");
}

TEST(LuaLibraries, AnswerAtOnceIfThereIsNothingToDo) {
  TestLua lua;
  lua.checks_max = 200;
  EXPECT_EQ(lua("for _ = 1, 1000 do (''):rep(2^31 - 1, '') end return 'done'"), "done");
  EXPECT_EQ(lua("('a'):rep(2e6):find(('a'):rep(1e6) .. 'b')"), "nil");
  EXPECT_EQ(lua("unpack({}, -2^31, 2^31 - 1)"), "error: too many results to unpack");
  EXPECT_EQ(lua("table.move"), "nil");
}

// The expected values are those of Redis 8.8.
TEST(LuaLibraries, SortWithAndWithoutAComparison) {
  TestLua lua;
  EXPECT_EQ(lua("local t = {3, 1, 2} table.sort(t) return t"), "{1,2,3}");
  EXPECT_EQ(lua("local t = {'b', 'ab', 'a'} table.sort(t, nil) return t"), "{'a','ab','b'}");
  EXPECT_EQ(lua("local t = {1, 3, 2} table.sort(t, function(a, b) return a > b end) return t"),
            "{3,2,1}");
  EXPECT_EQ(lua("local t = {1, 2} table.sort(t, math.max) return t"), "{2,1}");
  EXPECT_EQ(lua("table.sort({3, 1, 'a'})"), "error: attempt to compare string with number");
  EXPECT_EQ(lua("table.sort({}, 1)"),
            "error: bad argument #2 to 'sort' (function expected, got number)");
}

}  // namespace
}  // namespace proa::kv::lua
