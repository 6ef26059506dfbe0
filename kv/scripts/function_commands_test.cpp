#include <gtest/gtest.h>

#include <string>

#include "kv/scripts/test_scripts.hpp"
#include "kv/test_snapshots.hpp"

namespace proa::kv {
namespace {

std::string library_with(const std::string& name, const std::string& function,
                         const std::string& body) {
  return "#!lua name=" + name + "\nlocal calls = 0 redis.register_function('" + function +
         "', function(keys, args) calls = calls + 1 " + body + " end)";
}

class FunctionCommands : public ScriptTest {
 protected:
  std::string load(const std::string& code) {
    return redis(Words{"FUNCTION", "LOAD", "REPLACE", code});
  }
  std::string dump() {
    const std::string resp = redis.resp({"FUNCTION", "DUMP"});
    const std::size_t start = resp.find('\n') + 1;
    return resp.substr(start, resp.size() - start - 2);
  }
};

TEST_F(FunctionCommands, AServerThatHasOnlyAppliedTheLogRunsTheFunction) {
  TestStore follower;
  EXPECT_EQ(load(library_with("a", "f", "return {keys[1], args[1]}")), "'a'");

  follower.as_entry(redis.last_entry);
  follower.reload();

  EXPECT_EQ(follower("FCALL F 1 k v"), "['k' 'v']");
}

TEST_F(FunctionCommands, ALibraryKeepsItsVariablesUntilItIsLoadedAgain) {
  load(library_with("a", "f", "return calls"));
  EXPECT_EQ(redis("FCALL f 0"), "1");
  load(library_with("b", "g", "return calls"));
  EXPECT_EQ(redis("FCALL f 0"), "2");
  load(library_with("a", "f", "return calls"));
  EXPECT_EQ(redis("FCALL f 0"), "1");
}

TEST_F(FunctionCommands, ARefusedReplacementLeavesTheOldCode) {
  load(library_with("a", "f", "return 'old'"));
  load(library_with("b", "g", "return 0"));
  EXPECT_EQ(redis("FCALL f 0"), "'old'");

  EXPECT_EQ(load(library_with("a", "g", "return 'new'")), "-ERR Function g already exists");

  EXPECT_EQ(redis("FCALL f 0"), "'old'");
  EXPECT_EQ(redis("FCALL g 0"), "0");
}

TEST_F(FunctionCommands, ARestoredSnapshotReplacesLoadedCode) {
  load(library_with("a", "f", "return 'old'"));
  const std::string snapshot = snapshot_of(redis.store);
  load(library_with("a", "f", "return 'new'"));
  EXPECT_EQ(redis("FCALL f 0"), "'new'");

  StringSource source{snapshot};
  ASSERT_TRUE(redis.store.restore(source));

  EXPECT_EQ(redis("FCALL f 0"), "'old'");
}

TEST_F(FunctionCommands, RestoreStoresAllLibrariesOrNone) {
  load(library_with("a", "f", "return 'f'"));
  load(library_with("b", "g", "return 'g'"));
  const std::string payload = dump();
  redis("FUNCTION FLUSH");
  load(library_with("c", "g", "return 'c'"));

  EXPECT_EQ(redis(Words{"FUNCTION", "RESTORE", payload}), "-ERR Function g already exists");
  EXPECT_EQ(redis("FCALL f 0"), "-ERR Function not found");

  EXPECT_EQ(redis(Words{"FUNCTION", "RESTORE", payload, "FLUSH"}), "OK");
  EXPECT_EQ(redis("FCALL g 0"), "'g'");
  EXPECT_EQ(dump(), payload);
}

TEST_F(FunctionCommands, ADamagedPayloadIsRefused) {
  load(library_with("a", "f", "return 1"));
  const std::string payload = dump();
  const std::string no_checksum = std::string{"\x0A"} + std::string(9, '\0');
  for (std::size_t size = 1; size + no_checksum.size() < payload.size(); ++size) {
    const Words restore = {"FUNCTION", "RESTORE", payload.substr(0, size) + no_checksum, "FLUSH"};
    EXPECT_TRUE(redis(restore).starts_with("-ERR")) << size;
  }
  EXPECT_EQ(redis("FCALL f 0"), "1");
}

TEST_F(FunctionCommands, AFunctionDoesNotSeeTheKeysOfAnEarlierScript) {
  load(library_with("a", "f", "return ARGV"));
  redis("FCALL f 0");
  redis(Words{"EVAL", "return 1", "0", "secret"});
  EXPECT_TRUE(has_part(redis("FCALL f 0"), "nonexistent global variable 'ARGV'"));
}

TEST_F(FunctionCommands, ALibraryRunsNoCommandAndNoLoopWhileItLoads) {
  redis("CONFIG SET busy-reply-threshold 10");
  EXPECT_TRUE(has_part(load("#!lua name=a\nredis.call('set', 'k', 1)"), "while it loads"));
  EXPECT_TRUE(has_part(load("#!lua name=a\nwhile true do end"), "busy-reply-threshold"));
  EXPECT_EQ(redis("FUNCTION LIST"), "[]");
}

TEST_F(FunctionCommands, ALibraryCannotRegisterWithoutLimit) {
  EXPECT_TRUE(has_part(load("#!lua name=a\nlocal text = ('x'):rep(2^20) for i = 1, 100 do "
                            "redis.register_function{function_name = 'f' .. i, "
                            "callback = function() end, description = text} end"),
                       "may have 16 MiB"));
}

TEST_F(FunctionCommands, TheVariablesOfALibraryCannotKeepMuchMemory) {
  load(
      "#!lua name=a\nlocal kept = {} redis.register_function('f', function() "
      "kept[#kept + 1] = ('x'):rep(2^22) .. #kept return #kept end)");
  for (int call = 0; call < 20; ++call)
    EXPECT_LE(std::stoi(redis("FCALL f 0")), 8);
}

}  // namespace
}  // namespace proa::kv
