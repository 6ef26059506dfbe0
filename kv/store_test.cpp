#include "kv/store.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kv/level1/test_support.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

using testing::HasSubstr;

constexpr std::int64_t kOne = 1;

SetCommand set(std::string_view key, std::string_view text, SetWhen when = SetWhen::always,
               bool reply_old_value = false) {
  return {.key = view_of(key),
          .value = view_of(text),
          .when = when,
          .reply_old_value = reply_old_value};
}
Reply increment(Store& store, std::string_view key, std::int64_t by) {
  return apply(store, AddCommand{.key = view_of(key), .by = by});
}

TEST(Store, SetThenGetGivesTheValue) {
  Store store;
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), Reply{Nil{}});
  EXPECT_EQ(apply(store, set("k", "v")), Reply{Ok{}});
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), value("v"));
  EXPECT_EQ(ask(store, QueryKind::length, {"k"}), Reply{kOne});
  EXPECT_EQ(store.key_count(), 1U);
}

TEST(Store, SetChangesNothingIfItsConditionFails) {
  Store store;
  EXPECT_EQ(apply(store, set("k", "v", SetWhen::present)), Reply{Nil{}});
  EXPECT_EQ(apply(store, set("k", "v", SetWhen::missing)), Reply{Ok{}});
  EXPECT_EQ(apply(store, set("k", "w", SetWhen::missing)), Reply{Nil{}});
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), value("v"));
  EXPECT_EQ(apply(store, set("k", "w", SetWhen::present)), Reply{Ok{}});
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), value("w"));
}

// As in Redis, also if the condition fails.
TEST(Store, SetWithGetAnswersTheOldValue) {
  Store store;
  EXPECT_EQ(apply(store, set("k", "v", SetWhen::always, true)), Reply{Nil{}});
  EXPECT_EQ(apply(store, set("k", "w", SetWhen::missing, true)), value("v"));
  EXPECT_EQ(apply(store, set("k", "x", SetWhen::always, true)), value("v"));
  EXPECT_EQ(apply(store, set("k", "y", SetWhen::present, true)), value("x"));
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), value("y"));
}

TEST(Store, IncrementsStartFromZeroAndRefuseOtherText) {
  Store store;
  EXPECT_EQ(increment(store, "n", 1), Reply{kOne});
  EXPECT_EQ(increment(store, "n", -43), Reply{std::int64_t{-42}});
  EXPECT_EQ(ask(store, QueryKind::value, {"n"}), value("-42"));
  apply(store, set("word", "ten"));
  EXPECT_EQ(increment(store, "word", 1),
            Reply{Refusal{"ERR value is not an integer or out of range"}});
  EXPECT_EQ(ask(store, QueryKind::value, {"word"}), value("ten"));
}

TEST(Store, IncrementsThatWouldOverflowChangeNothing) {
  Store store;
  apply(store, set("n", "9223372036854775807"));
  EXPECT_EQ(increment(store, "n", 1), Reply{Refusal{"ERR increment or decrement would overflow"}});
  EXPECT_EQ(ask(store, QueryKind::value, {"n"}), value("9223372036854775807"));
}

TEST(Store, CountsARepeatedKeyEachTimeAndDeletesItOnce) {
  Store store;
  apply(store, set("a", ""));
  EXPECT_EQ(ask(store, QueryKind::exists, {"a", "a", "b"}), Reply{std::int64_t{2}});
  const ByteView a = view_of("a");
  EXPECT_EQ(apply(store, DeleteCommand{.keys = {a, a, view_of("b")}}), Reply{kOne});
  EXPECT_EQ(store.key_count(), 0U);
}

TEST(Store, SetsAndReadsSeveralKeys) {
  Store store;
  apply(store,
        SetManyCommand{.pairs = {{view_of("a"), view_of("1")}, {view_of("a"), view_of("2")}}});
  EXPECT_EQ(ask(store, QueryKind::values, {"a", "b"}),
            (Reply{Values{SharedBytes::copy_of("2"), std::nullopt}}));
}

TEST(Store, AppendGrowsAValueUpToTheLimit) {
  Store store;
  const ByteView key = view_of("k");
  EXPECT_EQ(apply(store, AppendCommand{.key = key, .value = view_of("ab")}),
            Reply{std::int64_t{2}});
  EXPECT_EQ(apply(store, AppendCommand{.key = key, .value = view_of("c")}), Reply{std::int64_t{3}});
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), value("abc"));
  const std::string large(kValueBytesMax - 2, 'x');
  EXPECT_EQ(apply(store, AppendCommand{.key = key, .value = view_of(large)}),
            Reply{Refusal{"ERR string exceeds maximum allowed size (proto-max-bulk-len)"}});
  EXPECT_EQ(ask(store, QueryKind::length, {"k"}), Reply{std::int64_t{3}});
}

// As in Redis, the steps after a refused one run.
TEST(Store, ATransactionRunsItsStepsInOrder) {
  Store store;
  const ByteView n = view_of("n");
  const Reply reply =
      apply(store, TransactionCommand{.steps = {set("word", "ten"), AddCommand{.key = n, .by = 5},
                                                AddCommand{.key = view_of("word"), .by = 1},
                                                QueryStep{.kind = QueryKind::value, .keys = {n}},
                                                DeleteCommand{.keys = {n}}}});
  EXPECT_EQ(reply, (Reply{Replies{.all = {Ok{}, std::int64_t{5},
                                          Refusal{"ERR value is not an integer or out of range"},
                                          SharedBytes::copy_of("5"), kOne}}}));
  EXPECT_EQ(store.key_count(), 1U);
}

TEST(Store, SetsAndDeletesDependingOnTheValue) {
  Store store;
  const ByteView k = view_of("k");
  const auto set_if = [&](SetWhen when, std::string_view compare) {
    return apply(
        store,
        SetCommand{.key = k, .value = view_of("new"), .when = when, .compare = view_of(compare)});
  };
  const auto delete_if = [&](SetWhen when, std::string_view compare) {
    return apply(store, DeleteCommand{.keys = {k}, .when = when, .compare = view_of(compare)});
  };
  EXPECT_EQ(set_if(SetWhen::equal, ""), Reply{Nil{}});
  EXPECT_EQ(delete_if(SetWhen::unequal, "x"), Reply{std::int64_t{0}});
  EXPECT_EQ(set_if(SetWhen::unequal, "x"), Reply{Ok{}});
  EXPECT_EQ(set_if(SetWhen::unequal, "new"), Reply{Nil{}});
  EXPECT_EQ(set_if(SetWhen::equal, "new"), Reply{Ok{}});
  EXPECT_EQ(delete_if(SetWhen::equal, "old"), Reply{std::int64_t{0}});
  EXPECT_EQ(delete_if(SetWhen::equal, "new"), Reply{kOne});
  EXPECT_EQ(store.key_count(), 0U);
}

TEST(Store, ARenamedOrCopiedKeyTakesItsDeadlineAlong) {
  Store store;
  const ByteView a = view_of("a");
  const ByteView b = view_of("b");
  apply(store, SetCommand{.key = a,
                          .value = view_of("v"),
                          .expiry = {.kind = ExpiryKind::at, .milliseconds = 9000}});
  EXPECT_EQ(apply(store, CopyCommand{.from = a, .to = b}), Reply{kOne});
  EXPECT_EQ(apply(store, CopyCommand{.from = a, .to = b}), Reply{std::int64_t{0}});
  EXPECT_EQ(apply(store, RenameCommand{.from = b, .to = view_of("c")}), Reply{Ok{}});
  EXPECT_EQ(ask(store, QueryKind::deadline_seconds, {"c"}), Reply{std::int64_t{9}});
  EXPECT_EQ(apply(store, RenameCommand{.from = b, .to = a}), Reply{Refusal{"ERR no such key"}});
  EXPECT_EQ(store.key_count(), 2U);
}

TEST(Store, FreesTheMemoryOfAllKeysWithTheNextEntries) {
  Store store;
  for (int key = 0; key < 30000; ++key) {
    const std::string name = std::to_string(key);
    apply(store, set(name, "v"));
  }
  apply(store, FlushCommand{});
  EXPECT_EQ(store.key_count(), 0U);
  EXPECT_EQ(store.bytes(), 0U);
  int entries = 0;
  for (; store.next_deadline(); ++entries)
    apply(store, ExpireCommand{});
  EXPECT_GT(entries, 10);
  EXPECT_LT(entries, 100);
}

TEST(Store, SetsOnlyWantedResponses) {
  Store store;
  const SharedBytes bytes = encode_command(set("k", "v"));
  const Committed entry{.index = LogIndex{1}, .command = bytes};
  NoneWanted responses;
  store.apply({&entry, 1}, responses);
  EXPECT_EQ(responses.count, 0);
  EXPECT_EQ(store.key_count(), 1U);
}

TEST(Store, CountsQueriesAsCommandsAlsoIfNoReplyIsWanted) {
  const QueryStep get{.keys = {view_of("k")}};
  const SharedBytes bytes = encode_command(TransactionCommand{.steps = {FlushCommand{}, get, get}});
  const Committed entry{.index = LogIndex{1}, .command = bytes};
  Store store;
  NoneWanted responses;
  store.apply({&entry, 1}, responses);
  EXPECT_EQ(store.applied_counts().commands, 3U);
}

TEST(Store, CountsTheWorkOfQueriesBeforeAWriteAlsoIfNoReplyIsWanted) {
  const std::string text(2000, 'x');  // LCS refuses it quickly, and counts its limit as work
  const ByteView key = view_of("k");
  TransactionCommand command;
  command.steps.assign(kWorkMax / kCommonSubsequenceCellsMax,
                       QueryStep{.kind = QueryKind::common_length, .keys = {key, key}});
  command.steps.emplace_back(SetRangeCommand{.key = view_of("refused"), .value = key});
  command.steps.emplace_back(SetCommand{.key = view_of("set"), .value = key});
  const SharedBytes bytes = encode_command(command);
  const Committed entry{.index = LogIndex{2}, .command = bytes};
  Store store;
  apply(store, set("k", text));
  NoneWanted responses;
  store.apply({&entry, 1}, responses);
  EXPECT_EQ(ask(store, QueryKind::value, {"refused"}), Reply{Nil{}});
  EXPECT_EQ(ask(store, QueryKind::value, {"set"}), value("k"));
}

// To skip the command would make this server differ from newer ones.
TEST(Store, StopsAtACommandOfANewerVersion) {
  Store store;
  apply(store, set("k", "v"));
  const Committed entry{.index = LogIndex{7}, .command = view_of("\x7f")};
  AllWanted responses{1};
  store.apply({&entry, 1}, responses);
  ASSERT_TRUE(store.failure());
  EXPECT_THAT(store.failure()->detail, HasSubstr("entry 7"));

  EXPECT_THAT(std::get<Refusal>(apply(store, set("k", "w"))).text, HasSubstr("has stopped"));
  EXPECT_THAT(std::get<Refusal>(ask(store, QueryKind::value, {"k"})).text, HasSubstr("entry 7"));
  EXPECT_FALSE(store.snapshot());
}

// The commands are committed. `ERR` would tell a client that they were not executed.
TEST(Store, ReportsItsStopOnceAndLeavesTheOutcomeOfLaterCommandsOpen) {
  std::vector<Error> reasons;
  Store store{[&](Error why) { reasons.push_back(std::move(why)); }};
  apply(store, set("k", "v"));
  EXPECT_TRUE(reasons.empty());
  const Committed entry{.index = LogIndex{7}, .command = view_of("\x7f")};
  AllWanted responses{1};
  store.apply({&entry, 1}, responses);

  EXPECT_THAT(std::get<Refusal>(apply(store, set("k", "w"))).text,
              testing::StartsWith("TIMEOUT outcome unknown"));
  EXPECT_THAT(std::get<Refusal>(ask(store, QueryKind::value, {"k"})).text,
              testing::StartsWith("CLUSTERDOWN not executed"));
  ASSERT_EQ(reasons.size(), 1U);
  EXPECT_THAT(reasons.front().detail, HasSubstr("entry 7"));
}

TEST(Store, RefusesADamagedCommandAndRunsTheNextOne) {
  Store store;
  const Committed entry{.index = LogIndex{1}, .command = view_of(std::string_view{"\1\0\0", 3})};
  AllWanted responses{1};
  store.apply({&entry, 1}, responses);
  EXPECT_THAT(std::get<Refusal>(std::any_cast<Reply>(responses.responses[0])).text,
              HasSubstr("cannot be decoded"));
  EXPECT_EQ(apply(store, set("k", "v")), Reply{Ok{}});
}

}  // namespace
}  // namespace proa::kv
