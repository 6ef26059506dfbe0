#include <gtest/gtest.h>

#include <string>

#include "kv/scripts/test_scripts.hpp"

namespace proa::kv {
namespace {

using Sandbox = ScriptTest;

/// Lists all that a script can reach from the globals and from a string.
constexpr const char* kReachable = R"(
  local seen, lines = {}, {}
  local function visit(path, value)
    lines[#lines + 1] = path .. '=' .. type(value)
    if type(value) ~= 'table' or seen[value] then return end
    seen[value] = true
    local names = {}
    for name in pairs(value) do names[#names + 1] = name end
    for name in next, value do names[#names + 1] = name end
    table.sort(names, function(a, b) return tostring(a) < tostring(b) end)
    for _, name in ipairs(names) do visit(path .. '.' .. name, value[name]) end
    visit(path .. '^', getmetatable(value))
  end
  visit('', _G)
  visit('""^', getmetatable(''))
  return table.concat(lines, ' ') .. tostring(('').x) .. ('a'):upper())";

TEST_F(Sandbox, HasNothingThatReachesOutside) {
  for (const std::string name : {"ffi", "jit", "io", "debug", "package", "require", "module",
                                 "newproxy", "dofile", "loadfile", "print", "getfenv", "setfenv"}) {
    EXPECT_TRUE(has_part(eval("return " + name), "nonexistent global variable")) << name;
  }
  EXPECT_EQ(eval("return string.dump or ('').dump or os.execute or os.getenv or table.move"),
            "nil");
}

TEST_F(Sandbox, NoChangeOfASharedTableReachesTheNextScript) {
  const std::string before = eval(kReachable);
  ASSERT_TRUE(has_part(before, ".cjson.encode=function"));
  for (const std::string table :
       {"_G", "_G._G", "redis", "server", "string", "table", "math", "os", "bit", "coroutine",
        "cjson", "cmsgpack", "struct", "getmetatable('')", "getmetatable('').__index",
        "rawget(_G, 'string')", "loadstring('return _G')()"}) {
    for (const std::string change :
         {"t.x = 1", "t.upper = nil", "rawset(t, 'x', 1)", "table.insert(t, 1)",
          "table.insert(t, 3, 1)", "setmetatable(t, nil)", "getmetatable(t).__index = {}",
          "coroutine.wrap(function() t.x = 1 end)()"}) {
      const std::string body = std::string{"local t = "}.append(table).append(" ").append(change);
      EXPECT_TRUE(eval(body).starts_with("-ERR")) << body;
    }
    eval("local _, copy = pairs(" + table + ") copy.x = 1 copy.upper = nil");
  }
  EXPECT_TRUE(has_part(eval("loadstring('x = 1')()"), "readonly table"));
  EXPECT_TRUE(has_part(eval("function f() end"), "readonly table"));
  eval("KEYS[1] = 1 setmetatable(ARGV, {})");
  EXPECT_EQ(eval(kReachable), before);
}

TEST_F(Sandbox, SettingsOfLibrariesEndWithTheScript) {
  EXPECT_EQ(eval("cjson.encode_number_precision(2) return cjson.encode(1.234)"), "'1.2'");
  EXPECT_EQ(eval("return cjson.encode(1.234)"), "'1.234'");

  const std::string seeded = "math.randomseed(1) return math.random(1e9)";
  EXPECT_EQ(eval(seeded), eval(seeded));
  const std::string after_seed = eval("return math.random(1e9)");
  eval(seeded);
  EXPECT_NE(eval("return math.random(1e9)"), after_seed);

  eval("collectgarbage('stop') collectgarbage('setpause', 1e6)");
  EXPECT_EQ(eval("for i = 1, 2e5 do local t = {i, i} end return collectgarbage('count') < 4096"),
            "1");
}

TEST_F(Sandbox, TheNextLeaderDoesNotRepeatTheRandomNumbers) {
  const Words draw{"EVAL", "return math.random(1e9)", "0"};
  TestStore next_leader;
  next_leader.pass(1);
  EXPECT_NE(redis(draw), next_leader(draw));
}

TEST_F(Sandbox, BytecodeIsNotLoaded) {
  EXPECT_TRUE(has_part(eval("\x1BLJ\x02\x0A"), "unexpected symbol"));
  EXPECT_TRUE(has_part(eval(R"(return select(2, loadstring('\27LJ\2\10')))"), "unexpected symbol"));
}

TEST_F(Sandbox, NoLiteralMakesAValueOfTheFfi) {
  for (const std::string source :
       {"return 1LL", "return 0x1ull", "return 1i", "return .5i", "return 1e+1i", "return 0x1.ai",
        "return 0x1p-1i", "return 0xe+1LL", "return 'a'..1LL", "--[==\nreturn 1LL --]==]",
        "--\rreturn 1LL", "return '\\\\', 1LL --'", "return [=[]]=], 1LL --]=]",
        "--[[ ]=] ]] return 1LL", "#[[\nreturn 1LL --]]", "\xEF\xBB\xBF#[[\nreturn 1LL --]]"}) {
    EXPECT_TRUE(has_part(eval(source), "Error compiling")) << source;
    EXPECT_EQ(
        redis(Words{"EVAL",
                    "local piece = ARGV[1] return loadstring(piece) == nil and load(function() "
                    "local last = piece piece = nil return last end) == nil",
                    "0", source}),
        "1")
        << source;
  }
  EXPECT_EQ(eval("local a1LL = '1LL' return a1LL .. [[2i]] -- 3LL"), "'1LL2i'");
}

}  // namespace
}  // namespace proa::kv
