#include <gtest/gtest.h>

#include <string>

#include "kv/scripts/script_limits.hpp"
#include "kv/scripts/test_scripts.hpp"
#include "kv/sha.hpp"

// tests/kv/script_comparison_test.cpp compares replies with Redis. These are Proa's own rules.

namespace proa::kv {
namespace {

class ScriptCommands : public ScriptTest {
 protected:
  std::string exists(const std::string& body) { return redis("SCRIPT EXISTS " + sha1_of(body)); }
  std::string evalsha(const std::string& body) { return redis("EVALSHA " + sha1_of(body) + " 0"); }
};

TEST_F(ScriptCommands, AScriptSeesItsKeysItsArgumentsAndItsOwnWrites) {
  EXPECT_EQ(redis(Words{"EVAL",
                        R"(redis.call('set', KEYS[1], ARGV[1]) redis.call('incr', 'undeclared')
                           return {redis.call('get', KEYS[1]), #KEYS, #ARGV})",
                        "1", "k", "v", "w"}),
            "['v' 1 2]");
  EXPECT_EQ(redis("MGET k undeclared"), "['v' '1']");
  EXPECT_EQ(eval("return #KEYS + #ARGV"), "0");
}

TEST_F(ScriptCommands, AServerThatHasOnlyAppliedTheLogKnowsTheScriptOfAnEval) {
  const std::string body = "return redis.call('incr', 'n')";
  TestStore follower;
  EXPECT_EQ(eval(body), "1");

  follower.as_entry(redis.last_entry);
  follower.reload();

  EXPECT_EQ(follower("EVALSHA " + sha1_of(body) + " 0"), "2");
}

TEST_F(ScriptCommands, AFlushedScriptIsUnknownAlthoughItWasCompiled) {
  eval("return 1");
  EXPECT_EQ(evalsha("return 1"), "1");
  EXPECT_EQ(redis("SCRIPT FLUSH"), "OK");
  EXPECT_TRUE(evalsha("return 1").starts_with("-NOSCRIPT"));
  EXPECT_EQ(eval("return 1"), "1");
  EXPECT_EQ(exists("return 1"), "[1]");
}

TEST_F(ScriptCommands, AScriptThatDoesNotCompileIsNotStored) {
  EXPECT_TRUE(has_part(eval("return ("), "Error compiling script"));
  EXPECT_EQ(exists("return ("), "[0]");
}

TEST_F(ScriptCommands, EvalRemovesItsOldestScriptsButNoLoadedOnes) {
  const auto body = [](std::int64_t number) { return "return " + std::to_string(number); };
  redis(Words{"SCRIPT", "LOAD", "return 'loaded'"});
  eval("return 'loaded later'");
  redis(Words{"SCRIPT", "LOAD", "return 'loaded later'"});
  for (std::int64_t number = 0; number <= scripts::kEvalScriptsMax; ++number)
    eval(body(number));

  EXPECT_EQ(exists(body(0)), "[0]");
  EXPECT_EQ(evalsha(body(1)), "1");
  EXPECT_EQ(evalsha("return 'loaded'"), "'loaded'");
  EXPECT_EQ(evalsha("return 'loaded later'"), "'loaded later'");
}

TEST_F(ScriptCommands, EvalKeepsALimitedNumberOfBytes) {
  const auto body = [](char last) {
    return "--[[" + std::string(scripts::kEvalScriptBytesMax / 3, ' ') + "]] return " + last;
  };
  for (const char last : {'1', '2', '3'})
    eval(body(last));

  EXPECT_EQ(exists(body('1')), "[0]");
  EXPECT_EQ(evalsha(body('2')), "2");
}

TEST_F(ScriptCommands, WritesBeforeAnOrdinaryErrorStay) {
  EXPECT_EQ(error_of("redis.call('set', 'k', 'v') error('late')"), "-ERR user_script:1: late");
  EXPECT_EQ(redis("GET k"), "'v'");
}

TEST_F(ScriptCommands, TimeIsThatOfTheLog) {
  redis.pass(1234);
  EXPECT_EQ(eval("return redis.call('time')"), "['1800000001' '234000']");
}

TEST_F(ScriptCommands, SelectHoldsUntilTheScriptEnds) {
  eval("redis.call('select', 3) redis.call('set', 'k', 3)");
  EXPECT_EQ(eval("return redis.call('get', 'k')"), "nil");
  redis.context.database = 3;
  EXPECT_EQ(eval("return redis.call('get', 'k')"), "'3'");
}

TEST_F(ScriptCommands, AnInfiniteArgumentKeepsItsSign) {
  EXPECT_EQ(eval("return {redis.call('echo', -math.huge), redis.call('echo', math.huge)}"),
            "['-inf' 'inf']");
}

TEST_F(ScriptCommands, InfoHasTheVersion) {
  EXPECT_EQ(eval("return redis.call('info', 'server'):match('redis_version:([%d.]+)') == "
                 "server.REDIS_VERSION"),
            "1");
}

TEST_F(ScriptCommands, InternalCommandsAreUnknown) {
  EXPECT_TRUE(has_part(eval("redis.call('proa.undefine', 0)"), "Unknown Redis command"));
  EXPECT_TRUE(has_part(eval("redis.call('PROA.DEFINE', 0, 'a', 'b')"), "Unknown Redis command"));
}

TEST_F(ScriptCommands, EachCommandNeedsTheRightsOfTheUser) {
  ASSERT_EQ(redis("ACL SETUSER ann on +@scripting +set ~a*"), "OK");
  redis.user = "ann";

  EXPECT_EQ(eval("return redis.call('set', 'a', 1)"), "OK");
  EXPECT_EQ(error_of("redis.call('set', 'b', 1)"),
            "-ERR ACL failure in script: No permissions to access a key");
  EXPECT_TRUE(has_part(eval("redis.call('time')"), "no permissions to run the 'time' command"));
  EXPECT_EQ(eval("return {redis.acl_check_cmd('set', 'a', 1), redis.acl_check_cmd('get', 'a')}"),
            "[1 nil]");
}

TEST_F(ScriptCommands, SetReplKeepsNoWriteFromTheLog) {
  eval("redis.set_repl(redis.REPL_NONE) redis.call('set', 'k', 'v')");
  EXPECT_EQ(redis("GET k"), "'v'");
}

TEST_F(ScriptCommands, TooLongArgumentsAndKeysAreRefused) {
  EXPECT_TRUE(has_part(eval("redis.call('set', 'k', ('x'):rep(2^25 + 1))"), "may have 32 MiB"));
  EXPECT_TRUE(has_part(eval("redis.call('set', ('x'):rep(2^16 + 1), 1)"), "key is longer"));
  EXPECT_EQ(redis("DBSIZE"), "0");
}

TEST_F(ScriptCommands, WithoutMemoryTheFlagsDecideAsInRedis) {
  redis("MSET a 1 b 2");
  redis.store.set_script_memory({.limit = 1, .capacity = UINT64_MAX});

  EXPECT_TRUE(eval("redis.call('set', 'k', 1)").starts_with("-OOM"));
  EXPECT_EQ(eval("return redis.call('get', 'a')"), "'1'");
  EXPECT_EQ(eval("redis.call('del', 'a') return redis.call('set', 'k', 1)"), "OK");
  EXPECT_TRUE(eval("#!lua\nreturn 1").starts_with("-OOM"));
  EXPECT_EQ(eval("#!lua flags=no-writes\nreturn 1"), "1");
  EXPECT_EQ(eval("#!lua flags=allow-oom\nreturn redis.call('set', 'k', 2)"), "OK");
}

TEST_F(ScriptCommands, TheDebuggerIsRefused) {
  EXPECT_TRUE(has_part(redis("SCRIPT DEBUG YES"), "no debugger"));
  EXPECT_EQ(redis("SCRIPT DEBUG NO"), "OK");
}

}  // namespace
}  // namespace proa::kv
