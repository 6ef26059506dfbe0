#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "kv/level1/table_reader.hpp"
#include "kv/level1/test_support.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

using testing::HasSubstr;

std::string name(int number) { return "key" + std::to_string(number); }

void set(Store& store, std::string_view key, Expiry expiry = {}) {
  apply(store, SetCommand{.key = view_of(key), .value = view_of("v"), .expiry = expiry});
}

struct Page {
  std::int64_t next = 0;
  std::vector<std::string> keys = {};
};

Page scan(const Store& store, std::int64_t position, std::int64_t count,
          std::string_view pattern = "*") {
  const Reply reply = store.answer({.kind = QueryKind::scan,
                                    .numbers = {position, count},
                                    .pattern = SharedBytes::copy_of(pattern)});
  const std::vector<Part>& parts = std::get<Parts>(reply).all;
  Page page{.next = std::stoll(std::string{text_of(std::get<SharedBytes>(parts.at(1)))})};
  for (std::size_t at = 3; at < parts.size(); ++at)
    page.keys.emplace_back(text_of(std::get<SharedBytes>(parts[at])));
  return page;
}

// A pattern that almost matches at each place of a long key takes the product of their lengths.
TEST(Scan, RefusesAPatternThatTakesTooLong) {
  Table table;
  table.put(view_of(std::string(1000, 'a')), {.value = SharedBytes::copy_of("v")});
  const SharedBytes slow = SharedBytes::copy_of("*" + std::string(500, 'a') + "x");
  const Query keys{.kind = QueryKind::matching, .pattern = slow};
  const Query page{.kind = QueryKind::scan, .numbers = {0, 10}, .pattern = slow};
  for (const Query& query : {keys, page}) {
    const StepReply reply = TableReader{table, {}, {}, 1, 100'000}.answer(query);
    ASSERT_TRUE(std::holds_alternative<Refusal>(reply));
    EXPECT_THAT(std::get<Refusal>(reply).text, HasSubstr("takes too long"));
  }
  EXPECT_EQ((TableReader{table, {}, {}, 1, 1'000'000}.answer(keys)), StepReply{Values{}});
}

// All servers wait for one entry, so its commands have one limit together.
TEST(Scan, TransactionsRefuseStepsThatTakeTooLongTogether) {
  Store store;
  TransactionCommand command;
  constexpr std::size_t kFit = kWorkMax / kValueBytesMax;
  for (std::size_t step = 0; step < kFit + 1; ++step) {
    command.steps.emplace_back(
        SetRangeCommand{.key = view_of("k"), .offset = kValueBytesMax - 1, .value = view_of("x")});
  }
  command.steps.emplace_back(QueryStep{.kind = QueryKind::length, .keys = {view_of("k")}});
  const Replies replies = std::get<Replies>(apply(store, command));
  const StepReply written = static_cast<std::int64_t>(kValueBytesMax);
  EXPECT_EQ(replies.all.at(kFit - 1), written);
  EXPECT_TRUE(std::holds_alternative<Refusal>(replies.all.at(kFit)));
  EXPECT_EQ(replies.all.at(kFit + 1), written);
}

// Servers of all releases must agree on the write. With every escape the slow pattern would take
// more than all the work of a transaction.
TEST(Scan, AnEscapeInASetGivesTheKeysOfRedisAndDoesNotRefuseAStoredWrite) {
  Store store;
  set(store, std::string(kKeyBytesMax, 'a'));
  set(store, "x[1");
  const std::string slow = "*[a\\]" + std::string(4096, 'b') + "]x";
  TransactionCommand command;
  command.steps = {QueryStep{.kind = QueryKind::matching, .pattern = view_of("x[\\[\\]]*")},
                   QueryStep{.kind = QueryKind::matching, .pattern = view_of(slow)},
                   SetRangeCommand{.key = view_of("k"), .value = view_of("v")}};
  const Replies replies = std::get<Replies>(apply(store, command));
  EXPECT_EQ(replies.all.at(0), StepReply{Values{SharedBytes::copy_of("x[1")}});
  EXPECT_TRUE(std::holds_alternative<Refusal>(replies.all.at(1)));
  EXPECT_EQ(replies.all.at(2), StepReply{std::int64_t{1}});
}

// Goal: keys that exist during the whole scan are returned, whatever happens to others. Method:
// between the steps, keys come and go, and the scan goes on at a server that has restored a
// snapshot.
TEST(Scan, ReturnsEachKeyThatStays) {
  constexpr int kStaying = 5000;
  auto store = std::make_unique<Store>();
  for (int number = 0; number < kStaying; ++number)
    set(*store, name(number));
  std::multiset<std::string> seen;
  int other = kStaying;
  std::int64_t position = 0;
  do {
    const Page page = scan(*store, position, 7);
    EXPECT_LE(page.keys.size(), 8U);
    seen.insert(page.keys.begin(), page.keys.end());
    position = page.next;
    for (int change = 0; change < 5; ++change) {
      set(*store, name(++other));
      const std::string gone = name(other - 3);
      if (other - 3 > kStaying) apply(*store, DeleteCommand{.keys = {view_of(gone)}});
    }
    if (other % 100 == 0) {
      const std::string snapshot = snapshot_of(*store);
      StringSource source{snapshot};
      store = std::make_unique<Store>();
      ASSERT_TRUE(store->restore(source));
    }
  } while (position != 0);
  for (int number = 0; number < kStaying; ++number)
    ASSERT_EQ(seen.count(name(number)), 1U) << name(number);
}

TEST(Scan, LooksAtALimitedNumberOfKeysInOneStep) {
  Store store;
  for (int number = 0; number < 1000; ++number)
    set(store, name(number));
  const Page page = scan(store, 0, 10, "none of them");
  EXPECT_TRUE(page.keys.empty());
  EXPECT_NE(page.next, 0);
  EXPECT_EQ(scan(store, 0, INT64_MAX).keys.size(), 1000U);
  EXPECT_EQ(scan(store, static_cast<std::int64_t>(kScanEnd), 10).next, 0);
  EXPECT_EQ(scan(store, -1, 10).next, 0);
}

TEST(Scan, LeavesOutKeysThatHaveExpired) {
  Store store;
  set(store, "stays");
  set(store, "goes", {.kind = ExpiryKind::at, .milliseconds = 5000});
  EXPECT_EQ(scan(store, 0, 10).keys.size(), 2U);
  const Query query{.kind = QueryKind::matching};
  EXPECT_EQ(store.answer(query, {.unix_seconds = 5}), std::nullopt);
  apply(store, ExpireCommand{}, LogIndex{2}, {.unix_seconds = 5});
  EXPECT_EQ(scan(store, 0, 10).keys, std::vector<std::string>{"stays"});
  EXPECT_EQ(store.answer(query, {.unix_seconds = 5}),
            (Reply{Values{SharedBytes::copy_of("stays")}}));
}

TEST(Keys, AreRefusedWhenThereAreTooMany) {
  Store store;
  SetManyCommand command;
  std::vector<std::string> names;
  for (std::size_t number = 0; number <= kKeysToMatchMax; ++number)
    names.push_back(std::to_string(number));
  for (const std::string& key : names)
    command.pairs.emplace_back(view_of(key), ByteView{});
  apply(store, command);
  EXPECT_THAT(std::get<Refusal>(store.answer({.kind = QueryKind::matching})).text,
              HasSubstr("use SCAN"));
}

TEST(Keys, ThatATransactionFindsHaveALimitInBytes) {
  constexpr std::size_t kFitting = kFoundKeyBytesMax / kKeyBytesMax;
  Store store;
  set(store, std::string(kKeyBytesMax, 'k'));
  for (const QueryKind kind : {QueryKind::matching, QueryKind::scan, QueryKind::random_key}) {
    TransactionCommand command;
    command.steps.assign(kFitting + 1, QueryStep{.kind = kind, .numbers = {0, 10}});
    command.steps.emplace_back(QueryStep{.kind = QueryKind::key_count});
    const Reply reply = apply(store, command);
    const std::vector<StepReply>& replies = std::get<Replies>(reply).all;
    EXPECT_FALSE(std::holds_alternative<Refusal>(replies.at(kFitting - 1)));
    EXPECT_THAT(std::get<Refusal>(replies.at(kFitting)).text, HasSubstr("several transactions"));
    EXPECT_EQ(replies.back(), StepReply{std::int64_t{1}});
  }
  TransactionCommand matched_twice;
  matched_twice.steps.assign(kFitting / 2 + 1,
                             QueryStep{.kind = QueryKind::matching, .pattern = view_of("[\\k]*")});
  const Reply reply = apply(store, matched_twice);
  EXPECT_TRUE(std::holds_alternative<Values>(std::get<Replies>(reply).all.back()));
}

// The work that is left decides on later writes, which all releases must execute alike.
TEST(Keys, BeyondThatLimitCostTheSameWork) {
  Table table;
  for (int number = 0; number < 10; ++number)
    table.put(view_of(name(number)), {.value = SharedBytes::copy_of("v")});
  for (const QueryKind kind : {QueryKind::matching, QueryKind::scan, QueryKind::random_key}) {
    const Query query{.kind = kind, .numbers = {0, 10}, .pattern = SharedBytes::copy_of("k*")};
    TableReader refusing{table, {}, {}, 1};
    std::size_t key_bytes = 1;
    EXPECT_TRUE(std::holds_alternative<Refusal>(refusing.answer(query, key_bytes)));
    TableReader answering{table, {}, {}, 1};
    EXPECT_FALSE(std::holds_alternative<Refusal>(answering.answer(query)));
    EXPECT_EQ(refusing.work_left(), answering.work_left());
  }
}

TEST(RandomKey, ReturnsEveryKeyAtTimes) {
  Store store;
  EXPECT_EQ(store.answer({.kind = QueryKind::random_key}), Reply{Nil{}});
  for (int number = 0; number < 5; ++number)
    set(store, name(number));
  std::set<std::string> seen;
  for (int draw = 0; draw < 200; ++draw) {
    const Reply reply = store.answer({.kind = QueryKind::random_key});
    seen.emplace(text_of(std::get<SharedBytes>(reply)));
  }
  EXPECT_EQ(seen.size(), 5U);
}

}  // namespace
}  // namespace proa::kv
