#include "kv/drafts/drafter.hpp"

#include <gtest/gtest.h>

#include "kv/test_entries.hpp"

// tests/kv/random_drafts_test.cpp compares drafts with `apply`. These tests show the limits.

namespace proa::kv {
namespace {

using namespace std::chrono_literals;

struct ScriptLines final : Logger {
  bool enabled(LogLevel) const override { return true; }
  void log(LogLevel, std::string_view text) override { all.emplace_back(text); }
  std::vector<std::string> all = {};
};

/// In a script, `pass(n)` takes n milliseconds and then calls `meanwhile`.
class ADraft : public ::testing::Test {
 public:
  ADraft() {
    store.store.set_subscriber_counts([this](const Command&, Args args, ReplyWriter& reply) {
      time = time + std::chrono::milliseconds{std::stoi(std::string{args[2]})};
      if (meanwhile) meanwhile();
      reply.integer(3);
    });
  }

  static Words eval(const std::string& body, const char* name = "EVAL") {
    const std::string pass = name == std::string_view{"EVAL"} ? "redis.call('publish', 'c', n)"
                                                              : "redis.call('pubsub', 'numsub', n)";
    return {name, "local function pass(n) return " + pass + " end " + body, "0"};
  }
  static SharedBytes transaction(const std::vector<Words>& commands,
                                 std::span<const WatchedKey> watched = {}) {
    BatchWriter writer{0, watched, "default"};
    for (const Words& words : commands) {
      writer.add({.joins_next = &words != &commands.back()},
                 std::vector<std::string_view>{words.begin(), words.end()});
    }
    return writer.take();
  }
  std::string logged() const {
    Batch batch;
    EXPECT_TRUE(batch.decode(store.last_entry));
    std::string names;
    for (const Batch::Step& step : batch.steps)
      names.append(names.empty() ? "" : " ").append(step.command->name);
    return names;
  }
  KeptDrafts draft(const std::vector<SharedBytes>& commands) {
    std::vector<Committed> round;
    for (const SharedBytes& command : commands) {
      round.push_back({.index = {store.index.value + 1 + round.size()},
                       .appended_at = wall_time(store.now),
                       .command = command});
    }
    KeptDrafts drafts;
    store.store.draft(round, drafts);
    return drafts;
  }

  Instant time = {};
  Fn<void()> meanwhile = {};
  std::shared_ptr<ScriptLines> lines = std::make_shared<ScriptLines>();
  TestStore store{TestStore::kStart, {.clock = [this] { return time; }, .logger = lines}};
};

TEST_F(ADraft, GivesTheLogTheReplyAndTheWritesOfAScript) {
  const Words script = eval(
      "redis.call('set', 'k', 'v') redis.pcall('set', 'k', 'v', 'nonsense') "
      "return {redis.call('get', 'k'), pass(7)}");
  store(script);  // it is known from now on
  store.take_events();
  const Replies replies = store.run({{"INCR", "n"}, script, {"GET", "k"}});
  EXPECT_EQ(shown(replies.bytes.text), "1 ['v' 3] 'v'");
  EXPECT_EQ(logged(), "incr proa.reply set publish get");
  EXPECT_EQ(replies.all.at(1).microseconds, 7000U);
  EXPECT_EQ(store.take_events(), "incrby:n set:k");
  EXPECT_FALSE(store.store.needs_draft(store.last_entry));
}

TEST_F(ADraft, ChangesNoCountOfInfo) {
  store("SET old v PX 1");
  store.pass(10);
  draft({store.batch_of({eval("return redis.call('get', 'k')")})});
  store("PUBLISH channel text");
  EXPECT_EQ(store.store.figures().expired_keys, 1U);
  EXPECT_EQ(store.store.figures().misses, 0U);
}

TEST_F(ADraft, RunsNoScriptIfAWatchedKeyHasChanged) {
  store("SET k v");
  meanwhile = [] { ADD_FAILURE(); };
  const std::array watched{WatchedKey{.key = "k", .version = 1}};
  EXPECT_EQ(store.as_entry(transaction({eval("pass(0)")}, watched)).end,
            Replies::End::watched_changed);
}

TEST_F(ADraft, SeesEarlierEntriesOfLevel1AndPassesDamagedOnes) {
  Store fresh;
  const std::array commands{old_set("k", "old"), SharedBytes::copy_of("\3\2\0\0\7"),
                            store.batch_of({eval("return redis.call('get', 'k')")})};
  std::vector<Committed> round;
  for (const SharedBytes& command : commands)
    round.push_back({.index = {round.size() + 1}, .command = command});
  const std::string before = snapshot_of(fresh);
  KeptDrafts drafts;
  fresh.draft(round, drafts);
  EXPECT_EQ(snapshot_of(fresh), before);
  ASSERT_EQ(drafts.replaced.size(), 1U);
  EXPECT_EQ(shown(apply_entry(fresh, drafts.replaced.at(2))->bytes.text), "'old'");
}

TEST_F(ADraft, ThatWasLeftOutMakesTheScriptAnError) {
  const SharedBytes batch = store.batch_of({eval("redis.call('set', 'k', 'v')"), {"EXISTS", "k"}});
  EXPECT_EQ(shown(apply_entry(store.store, batch, 9)->bytes.text),
            "-ERR not executed: the leader could not run the script; send it again 0");
}

TEST_F(ADraft, CutsTheBatchAndEndsTheRoundAfterItsTurn) {
  const Words slow = eval("return pass(30)");
  const SharedBytes batch = store.batch_of({slow, slow, {"SET", "k", "v"}});
  EXPECT_EQ(draft({batch, batch}).end, 1U);
  EXPECT_EQ(store.as_entry(batch).all.size(), 2U);
  EXPECT_EQ(store("EXISTS k"), "0");
}

TEST_F(ADraft, CutsNoTransactionAndGivesItsScriptsOneLimit) {
  EXPECT_EQ(store("CONFIG SET lua-time-limit 100"), "OK");
  const Words slow = eval("redis.call('incr', 'n') return pass(60)");
  const Replies replies = store.as_entry(transaction({slow, slow, slow, {"GET", "n"}}));
  ASSERT_EQ(replies.all.size(), 4U);
  EXPECT_TRUE(!replies.is_error(0) && replies.is_error(1) && replies.is_error(2));
  EXPECT_EQ(shown(replies.text_of(3)), "'1'");
}

TEST_F(ADraft, CutsABatchWhoseResultsAreLarge) {
  store({"SETRANGE", "long", std::to_string(Drafter::kRoundBytes), "a"});
  const Words large = eval("return redis.call('get', 'long')");
  EXPECT_EQ(store.run({large, large}).all.size(), 1U);
}

TEST_F(ADraft, TakesBackAScriptWhoseResultsDoNotFit) {
  store({"SETRANGE", "long", std::to_string(kBatchBytesMax / 3), "a"});
  const std::string start = "local v = redis.call('get', 'long') redis.call('set', 'a', v) ";
  for (const char* const end : {"redis.call('set', 'b', v) redis.call('set', 'c', v)",
                                "redis.call('set', 'b', v) return v"}) {
    EXPECT_TRUE(store(eval(start + end)).starts_with("-ERR")) << end;
    EXPECT_EQ(logged(), "proa.reply");
  }
}

TEST_F(ADraft, StaysWithinTheLimitOfABatchThatIsFull) {
  const std::string half(kBatchBytesMax / 2, 'v');
  std::vector<Words> commands{{"EVAL", "return 1", "0"}, {"SET", "a", half}, {"SET", "b", half}};
  commands[2][2].resize(half.size() - (transaction(commands).size() - kBatchBytesMax));
  const Replies replies = store.as_entry(transaction(commands));
  EXPECT_LE(store.last_entry.size(), kBatchBytesMax);
  EXPECT_EQ(shown(replies.bytes.text),
            "-ERR not executed: the entry has no room for the result of the script; do less in one "
            "transaction OK OK");
}

TEST_F(ADraft, TakesBackAScriptThatIsKilledOnceItIsBusy) {
  std::vector<bool> kills;
  meanwhile = [&] { kills.push_back(store.store.kill_script()); };
  EXPECT_TRUE(store(eval("redis.call('set', 'k', 'v') pass(19) pass(1) pass(0)")).starts_with('-'));
  EXPECT_EQ(kills, (std::vector{false, false, true}));
  EXPECT_FALSE(store.store.kill_script());
  EXPECT_EQ(store(eval("return redis.call('exists', 'k')")), "0");
}

TEST_F(ADraft, TakesBackAScriptThatAddsDataAboveTheCapacity) {
  store("SETRANGE old 100000 a");
  store.store.set_script_memory({.capacity = 150'000});
  EXPECT_TRUE(store(eval("redis.call('setrange', 'new', 100000, 'a')")).starts_with("-OOM"));
  EXPECT_EQ(store("EXISTS new"), "0");
  store.store.set_script_memory({.limit = 1});
  EXPECT_TRUE(store(eval("redis.call('set', 'new', 'a')")).starts_with("-OOM"));
  EXPECT_EQ(store(eval("return redis.call('del', 'old')")), "1");
}

TEST_F(ADraft, CountsTheOldValuesThatItHoldsForAllScriptsOfATransaction) {
  store("SETRANGE long 100000 a");
  store.store.set_script_memory({.capacity = 250'000});
  for (const char* const body : {"redis.call('del', 'long') redis.call('setrange', 'long', 1e5, 1)",
                                 "for i = 1, 5 do redis.call('bitop', 'not', 'long', 'long') end",
                                 "redis.call('set', 'long', ('x'):rep(1e5))"}) {
    const Words script = eval(body);
    const Replies replies = store.as_entry(transaction({script, script}));
    EXPECT_FALSE(replies.is_error(0)) << body;
    EXPECT_TRUE(replies.text_of(1).starts_with("-OOM")) << body;
  }
}

TEST_F(ADraft, LetsAKnownScriptChangeACounterAboveTheCapacity) {
  const Words script = eval("return redis.call('incr', 'n')");
  store(script);
  store.store.set_script_memory({.capacity = 1});
  EXPECT_EQ(store(script), "2");
}

TEST_F(ADraft, IsNeededForAScriptThatMayWrite) {
  const Replies replies = store.as_read(store.batch_of({eval("redis.call('lpush', 'k', 'v')")}));
  EXPECT_EQ(replies.end, Replies::End::needs_log);
  EXPECT_TRUE(replies.all.empty());
}

TEST_F(ADraft, BoundsTheReplyToAnInnerCommand) {
  store("SETRANGE long 1000000 a");
  const std::string reply = store(
      eval("local keys = {} for i = 1, 300 do keys[i] = 'long' end return redis.pcall('mget', "
           "unpack(keys))"));
  EXPECT_TRUE(reply.starts_with("-ERR the reply to a command of the script has more")) << reply;
}

TEST_F(ADraft, LogsFewLinesOfText) {
  store(eval("for i = 1, 500 do redis.log(redis.LOG_WARNING, 'a\\nb') end"));
  ASSERT_EQ(lines->all.size(), ScriptRunner::kLogLinesPerSecondMax + 1);
  EXPECT_EQ(lines->all.front(), "script: a\\x0ab");
}

using AReadOnlyScript = ADraft;

TEST_F(AReadOnlyScript, WaitsForTheLogIfItsKeyHasExpired) {
  store("SET k v PX 100");
  store.pass(100);
  const LogIndex before = store.index;
  EXPECT_EQ(store(eval("return redis.call('get', 'k')", "EVAL_RO")), "nil");
  EXPECT_EQ(store.index, next(before));
}

TEST_F(AReadOnlyScript, EndsTheReadAfterItsTurn) {
  const Words slow = eval("return pass(30)", "EVAL_RO");
  EXPECT_EQ(store.run({slow, slow, slow}).all.size(), 2U);
}

TEST(AScriptWithoutAClock, EndsAfterCountedSteps) {
  TestStore store;
  store("CONFIG SET busy-reply-threshold 5");
  for (const char* const name : {"EVAL", "EVAL_RO"})
    EXPECT_TRUE(store({name, "while true do end", "0"}).starts_with('-')) << name;
}

TEST(TheTimeLimitOfScripts, IsAnEventWhenItChanges) {
  TestStore store;
  int changes = 0;
  store.store.set_listener([&](const Events& all) { changes += all.changes_settings ? 1 : 0; });
  store("CONFIG SET busy-reply-threshold 5");
  store("SET k v");
  EXPECT_EQ(changes, 1);
}

TEST(TheTimeLimitOfScripts, HasTwoNamesAndARange) {
  Settings settings;
  EXPECT_FALSE(settings.set("busy-reply-threshold", "0"));
  EXPECT_FALSE(settings.set("lua-time-limit", "600001"));
  EXPECT_TRUE(settings.set("LUA-time-limit", "7"));
  EXPECT_EQ(settings.shown().at("lua-time-limit"), "7");
  EXPECT_EQ(settings.changed, (std::map<std::string, std::string>{{"busy-reply-threshold", "7"}}));
}

}  // namespace
}  // namespace proa::kv
