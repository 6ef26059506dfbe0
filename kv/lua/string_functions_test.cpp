#include <gtest/gtest.h>

#include "kv/lua/test_lua.hpp"

// The expected values are those of Redis 8.8, unless a test says otherwise.

namespace proa::kv::lua {
namespace {

TEST(Patterns, FindAndCapture) {
  TestLua lua;
  EXPECT_EQ(lua("('bull:queue:17'):match('.*:(.*)')"), "17");
  EXPECT_EQ(lua("('a key = 12;'):find('(%a+)%s*=%s*()(%d+)')"), "3 | 10 | key | 9 | 12");
  EXPECT_EQ(lua(R"(('f(a(b)) "x" y'):match('(%b()) (["\'])(.-)%2'))"), R"((a(b)) | " | x)");
  EXPECT_EQ(lua("('a.b'):find('.', 1, true), ('aba'):find('a', -1), ('a'):find('', 10)"),
            "2 | 3 | 2 | 1");
  EXPECT_EQ(lua("local t = {} for k, v in ('a=1,b=2'):gfind('(%w)=(%w)') do t[k] = v end return t"),
            "{a='1',b='2'}");
}

TEST(Patterns, Replace) {
  TestLua lua;
  EXPECT_EQ(lua("('one two'):gsub('%f[%w](%w)(%w*)', '%2%1%%%0')"), "neo%one wot%two | 2");
  EXPECT_EQ(lua("('abc'):gsub('', '-', 3)"), "-a-b-c | 3");
  EXPECT_EQ(lua("('abc'):gsub('.', {a = 1.5, b = false})"), "1.5bc | 3");
  EXPECT_EQ(lua("('abc'):gsub('^.', string.upper)"), "Abc | 1");
  EXPECT_EQ(lua("('a'):gsub('a', {a = {}})"), "error: invalid replacement value (a table)");
  EXPECT_EQ(lua("('a'):gsub('a', '%2')"), "error: invalid capture index");
}

TEST(Patterns, ReportAMistakeOnlyIfTheMatchGetsThere) {
  TestLua lua;
  EXPECT_EQ(lua("('a'):find('b%')"), "nil");
  EXPECT_EQ(lua("('a'):find('a%')"), "error: malformed pattern (ends with '%')");
  EXPECT_EQ(lua("('a'):find('[a')"), "error: malformed pattern (missing ']')");
  EXPECT_EQ(lua("('a'):find('(a')"), "error: unfinished capture");
  EXPECT_EQ(lua("('a'):match('a)')"), "error: invalid pattern capture");
  EXPECT_EQ(lua("('a'):find('(%1)')"), "error: invalid capture index");
  EXPECT_EQ(lua("('a'):find('%ba')"), "error: unbalanced pattern");
  EXPECT_EQ(lua("('a'):find('%f')"), "error: missing '[' after '%f' in pattern");
  EXPECT_EQ(lua("('a'):find(('()'):rep(33))"), "error: too many captures");
}

// LuaJIT's own functions differ here.
TEST(Patterns, AreThoseOfLua51) {
  TestLua lua;
  EXPECT_EQ(lua("('ag'):find('%g')"), "2 | 2");
  EXPECT_EQ(lua(R"(('a\0.'):find('\0.'))"), "2 | 3");
  EXPECT_EQ(lua("('a'):rep(9999):find(('a?'):rep(9999))"), "1 | 9999");
}

TEST(Patterns, PlainTextIsFoundAcrossTheStepsOfTheSearch) {
  TestLua lua;
  EXPECT_EQ(lua(R"(
    for before = 16375, 16390 do
      local first, last = (('a'):rep(before) .. 'aabc'):find('aabc')
      if first ~= before + 1 or last ~= before + 4 then return before end
    end
    return 'all')"),
            "all");
}

TEST(Patterns, HaveTheClassesOfLuaJit) {
  TestLua lua;
  EXPECT_EQ(lua(R"(
    local bytes = ''
    for byte = 0, 255 do bytes = bytes .. string.char(byte) end
    for letter in luajit.gmatch('acdlpsuwxzACDLPSUWXZ.', '.') do
      local class = '%' .. letter
      if bytes:gsub(class, '') ~= luajit.gsub(bytes, class, '') then return class end
    end
    return 'all')"),
            "all");
}

// Goal: results and errors are those of LuaJIT's own functions. Method: seeded patterns, right and
// wrong, in short subjects.
TEST(Patterns, GiveTheResultsOfLuaJit) {
  TestLua lua;
  EXPECT_EQ(lua(R"lua(
    math.randomseed(1)
    local function pick(list) return list[math.random(#list)] end
    local function text(parts, count_max)
      local result = ''
      for _ = 1, math.random(0, count_max) do result = result .. pick(parts) end
      return result
    end
    local letters = {'a', 'a', 'a', 'b', 'b', '1', '(', ')', ']', '-', '%', '^', '\0', '\200'}
    local items = {'a', 'b', '.', '.', '%', '%a', '%D', '%z', '(', ')', '()', '(.)', '(a*)', '[',
                   ']', '[^', '[a-c]', '[^a]', '*', '*', '+', '-', '?', '^', '$', '%1', '%2',
                   '%b()', '%baa', '%f[a]', '%f[%z]'}
    local replacements = {'x', '%0%1', '%2', '%', {a = 1, b = false, 'first'}, type}
    local function all(gmatch, ...)
      local found = {}
      for first, second in gmatch(...) do found[#found + 1] = {first, second} end
      return found
    end
    local function outcome(ok, ...) return ok and shown(...) or 'error' end
    local function results(library, subject, pattern, from, replacement)
      return table.concat({outcome(pcall(library.find, subject, pattern, from)),
                           outcome(pcall(library.find, subject, pattern, from, true)),
                           outcome(pcall(library.match, subject, pattern, from)),
                           outcome(pcall(all, library.gmatch, subject, pattern)),
                           outcome(pcall(library.gsub, subject, pattern, replacement))}, '; ')
    end
    local matches = 0
    for _ = 1, 20000 do
      local case = {text(letters, 9), text(items, 6), math.random(-4, 4), pick(replacements)}
      local ours, theirs = results(string, unpack(case)), results(luajit, unpack(case))
      if ours ~= theirs then return case, ours, theirs end
      if tonumber(ours:sub(1, 1)) then matches = matches + 1 end
    end
    return matches > 4000)lua"),
            "true");
}

}  // namespace
}  // namespace proa::kv::lua
