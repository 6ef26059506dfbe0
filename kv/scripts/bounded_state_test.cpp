#include "kv/scripts/bounded_state.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>

#include "kv/scripts/compiler.hpp"
#include "kv/scripts/stack.hpp"
#include "kv/scripts/test_scripts.hpp"

// Goal: a script that passes a limit ends, changes nothing, and leaves a store that works. Method:
// each script writes a key first. The clock of a TestStore counts the checks of the limits.

namespace proa::kv {
namespace {

class ScriptLimits : public ScriptTest {
 protected:
  void expect_end(const std::string& reason, std::initializer_list<const char*> bodies) {
    for (const char* const body : bodies) {
      SCOPED_TRACE(body);
      const std::string reply = eval(std::string{"redis.call('set', 'k', 1); "} + body);
      EXPECT_TRUE(has_part(reply, "has changed nothing"));
      EXPECT_TRUE(has_part(reply, reason));
      EXPECT_EQ(eval("return redis.call('del', 'k')"), "0");
    }
  }
};

TEST_F(ScriptLimits, NoLoopOutlastsTheTimeLimit) {
  redis("CONFIG SET busy-reply-threshold 1");
  expect_end(
      "busy-reply-threshold",
      {"while true do end", "local function f() return f() end f()",
       "while true do pcall(function() while true do end end) end",
       "local function f() while true do end end while true do xpcall(f, f) end",
       "xpcall(error, function() while true do end end)",
       "return pcall(function() while true do end end)",
       "return coroutine.resume(coroutine.create(function() while true do end end))",

       "while 1 do coroutine.resume(coroutine.create(function() while 1 do end end)) end",
       "table.sort({1, 2, 3}, function() while true do end end)",
       "while true do redis.pcall('incr', 'k') end", "load(math.random)",
       "table.insert({}, -2^31, 1)", "('a'):rep(40):find(('a?'):rep(40) .. ('a'):rep(40) .. 'b')",
       "loadstring(('do end '):rep(1e5))"});
}

TEST_F(ScriptLimits, NoScriptExceedsTheMemoryLimit) {
  expect_end("256 MiB",
             {"local s = 'x' while true do s = s .. s end", "return pcall(string.rep, 'x', 2^29)",
              "pcall(string.rep, 'x', 2^31 - 1)",
              "local t, s = {}, ('x'):rep(2^20) coroutine.resume(coroutine.create(function() "
              "for i = 1, 1e9 do t[i] = s .. i end end))"});
}

TEST_F(ScriptLimits, GarbageDoesNotCountAgainstTheMemoryLimit) {
  EXPECT_EQ(eval("local t, s = {}, ('x'):rep(2^20) for i = 1, 400 do t[i % 180] = s .. i end "
                 "return #t"),
            "179");
}

TEST_F(ScriptLimits, NoRecursionOverflowsTheStack) {
  expect_end(
      "stack overflow",
      {"local function f() return 1 + f() end f()", "local function f() pcall(f) end f()",
       "local function f() coroutine.wrap(f)() end f()",
       "local function f() ('a'):gsub('a', f) end f()", "local function f() load(f) end f()",
       "local function f() table.foreach({1}, f) end f()",
       "local t = {table.sort} t[2] = t table.sort(t, table.sort)",
       "tostring(setmetatable({}, {__tostring = tostring}))",
       "setmetatable({}, {__call = pcall})()",
       "local t = setmetatable({}, {__index = function(t, k) return t[k] + 1 end}) return t.x"});
}

TEST_F(ScriptLimits, ACoroutineMustBeginWithAFunctionOfLua) {
  EXPECT_TRUE(has_part(eval("coroutine.wrap(coroutine.wrap(function() end))"), "Lua function"));
}

TEST_F(ScriptLimits, AReplyHasALimitedDepthAndLength) {
  expect_end("contains itself",
             {"local t = {} t[1] = t return t", "local t = {} t.map = {[t] = t} return t"});
  expect_end("longer than 32 MiB",
             {"local t = {('x'):rep(1000)} for i = 1, 100 do t = {t, t} end return t",
              "return ('x'):rep(2^25 + 2000)"});
  redis("CONFIG SET busy-reply-threshold 1");
  expect_end("busy-reply-threshold", {"local t = {} for i = 1, 100 do t = {t, t} end return t"});
}

TEST_F(ScriptLimits, WritesMustFitIntoOneEntry) {
  expect_end("into an entry",
             {"local s = ('x'):rep(2^23) while true do redis.pcall('set', 'k', s) end"});
}

struct CountingHost final : ScriptHost {
  Interpreter& interpreter() override { std::abort(); }
  std::string_view user() const override { return {}; }
  void run(const Command&, Context, Args, ReplyBytes&) override {}
  void undo() override {}
  ScriptEnd must_end() override {
    ++checks;
    return ScriptEnd::none;
  }
  std::string error_of(ScriptEnd) const override { return {}; }
  bool lacks_memory() const override { return false; }
  void log(LogLevel, std::string_view) override {}

  int checks = 0;
};

TEST(BoundedState, AnErrorOfLuaRunsDestructors) {
  CountingHost host;
  scripts::BoundedState state;
  std::weak_ptr<int> watched;

  const auto error = state.run(host, [&](lua_State* lua) {
    const auto owned = std::make_shared<int>();
    watched = owned;
    scripts::raise_reply(lua, "ERR raised");
  });

  EXPECT_EQ(error.value_or(scripts::ScriptError{}).text, "ERR raised");
  EXPECT_TRUE(watched.expired());
}

TEST(BoundedState, ChecksMoreOftenWhileOneStepCanReadMuch) {
  const auto checks_with = [](std::size_t bytes) {
    CountingHost host;
    scripts::BoundedState state;
    EXPECT_FALSE(state.run(host, [&](lua_State* lua) {
      lua_newuserdata(lua, bytes);
      ASSERT_TRUE(scripts::push_compiled(lua, "for i = 1, 10000 do end", "loop"));
      lua_call(lua, 0, 0);
    }));
    return host.checks;
  };
  EXPECT_LT(checks_with(1000), 110);
  EXPECT_GT(checks_with(std::size_t{32} << 20), 4000);
}

}  // namespace
}  // namespace proa::kv
