#include <gtest/gtest.h>

#include <string>

#include "kv/level1/test_support.hpp"
#include "kv/limits.hpp"

// Keys that expire. Each entry of the log has a number and the second at which it was appended.

namespace proa::kv {
namespace {

using testing::Test;

constexpr Expiry after_seconds(std::int64_t seconds) {
  return {.kind = ExpiryKind::after, .milliseconds = seconds * 1000};
}
constexpr Expiry at_second(std::int64_t second) {
  return {.kind = ExpiryKind::at, .milliseconds = second * 1000};
}
constexpr WallTime second(std::int64_t number) { return {.unix_seconds = number}; }

class ExpiringKeys : public Test {
 public:
  Reply run(std::int64_t at, const Command& command) {
    return apply(store, command, LogIndex{++index}, second(at));
  }
  Reply set(std::int64_t at, std::string_view key, Expiry expiry) {
    return run(at, SetCommand{.key = view_of(key), .value = view_of("7"), .expiry = expiry});
  }
  Reply expire(std::int64_t at, std::string_view key, Expiry expiry, DeadlineWhen when = {}) {
    return run(at, SetDeadlineCommand{.key = view_of(key), .expiry = expiry, .when = when});
  }
  void pass(std::int64_t at) { run(at, ExpireCommand{}); }
  std::int64_t number(QueryKind kind, const std::string& key = "k") {
    return std::get<std::int64_t>(ask(store, kind, {key}));
  }
  std::optional<Reply> ask_at(WallTime now, QueryKind kind, std::string_view key = "k") {
    return store.answer({.kind = kind, .keys = {SharedBytes::copy_of(key)}}, now);
  }

  Store store;
  std::uint64_t index = 0;
};

TEST_F(ExpiringKeys, KeepTheTimeThatTheyHaveLeftIfARestoreMovesTheTimeBack) {
  set(100, "stays", {});
  for (std::size_t key = 0; key < 4 * kDueKeysPerEntryMax; ++key)
    set(100, "over" + std::to_string(key), after_seconds(key % 2 == 0 ? 10 : 4890));
  set(5000, "k", after_seconds(10));
  ASSERT_GT(store.key_count(), 2 * kDueKeysPerEntryMax) << "keys of both kinds are still stored";
  const std::string state = snapshot_of(store);
  for (const std::int64_t now : {9000, 0, 200}) {
    StringSource source{state};
    const std::int64_t back = store.restore_at(source, unix_time(second(now))).value();
    EXPECT_EQ(store.log_time().milliseconds + back, 5'000'000);
    EXPECT_EQ(store.log_time().milliseconds / 1000, std::min<std::int64_t>(now, 5000));
    EXPECT_EQ(number(QueryKind::seconds_left), 10);
    EXPECT_EQ(number(QueryKind::seconds_left, "stays"), -1);
    for (std::size_t key = 0; key < 4 * kDueKeysPerEntryMax; ++key)
      EXPECT_EQ(number(QueryKind::exists, "over" + std::to_string(key)), 0);
  }
  pass(210);
  EXPECT_EQ(number(QueryKind::exists), 0);
}

TEST_F(ExpiringKeys, ExpireWhenTheTimeOfTheLogReachesTheirDeadline) {
  set(100, "k", after_seconds(10));
  pass(109);
  EXPECT_EQ(number(QueryKind::exists), 1);
  EXPECT_EQ(number(QueryKind::seconds_left), 1);
  EXPECT_EQ(number(QueryKind::deadline_milliseconds), 110000);
  pass(110);
  EXPECT_EQ(ask(store, QueryKind::value, {"k"}), Reply{Nil{}});
  EXPECT_EQ(number(QueryKind::milliseconds_left), -2);
  EXPECT_EQ(store.key_count(), 0U);
}

TEST_F(ExpiringKeys, DoNotComeBackWhenANewLeadersClockIsBehind) {
  set(100, "k", after_seconds(10));
  pass(110);
  pass(50);
  EXPECT_EQ(number(QueryKind::exists), 0);
  set(50, "k", after_seconds(10));
  EXPECT_EQ(number(QueryKind::deadline_seconds), 120);
}

// A write that finds an expired key must see it as absent, although its memory is not free yet.
TEST_F(ExpiringKeys, AreAbsentForCommandsBeforeTheyAreRemoved) {
  const auto due = static_cast<std::int64_t>(kDueKeysPerEntryMax) + 1;
  for (std::int64_t key = 0; key < due; ++key)
    set(100, "a" + std::to_string(key), after_seconds(1));
  set(100, "k", after_seconds(2));
  EXPECT_EQ(run(200, AddCommand{.key = view_of("k"), .by = 1}), Reply{std::int64_t{1}});
  EXPECT_EQ(store.key_count(), 2U);
  EXPECT_EQ(number(QueryKind::seconds_left), -1);
}

TEST_F(ExpiringKeys, AreRemovedAFewWithEachEntry) {
  for (std::size_t key = 0; key < kDueKeysPerExpireMax + kDueKeysPerEntryMax + 1; ++key)
    set(100, std::to_string(key), after_seconds(1));
  EXPECT_EQ(store.next_deadline(), second(101));
  pass(200);
  EXPECT_EQ(store.key_count(), kDueKeysPerEntryMax + 1);
  run(200, AddCommand{.key = view_of("n"), .by = 1});
  EXPECT_EQ(store.key_count(), 2U);
  EXPECT_EQ(store.next_deadline(), second(101));
  pass(200);
  EXPECT_EQ(store.next_deadline(), std::nullopt);
}

TEST_F(ExpiringKeys, StayCountedAfterARestore) {
  set(100, "k", after_seconds(1));
  pass(200);
  const std::string state = snapshot_of(store);
  StringSource source{state};
  ASSERT_TRUE(store.restore(source));
  EXPECT_EQ(store.expired_key_count(), 1U);
}

// The leader's clock is ahead of the log when nothing was written for a while.
TEST_F(ExpiringKeys, NeedAnEntryOfTheLogBeforeAReaderMissesThem) {
  set(100, "k", after_seconds(10));
  set(100, "stays", {});
  EXPECT_EQ(ask_at(second(104), QueryKind::seconds_left), Reply{std::int64_t{6}});
  EXPECT_EQ(ask_at(second(90), QueryKind::seconds_left), Reply{std::int64_t{10}});
  EXPECT_EQ(ask_at(second(110), QueryKind::value), std::nullopt);
  EXPECT_EQ(ask_at(second(110), QueryKind::modified), std::nullopt);
  EXPECT_EQ(ask_at(second(110), QueryKind::value, "stays"), value("7"));

  const Query query{.kind = QueryKind::value, .keys = {SharedBytes::copy_of("k")}};
  EXPECT_EQ(run(110, TransactionCommand{.steps = {step_of(query)}}),
            (Reply{Replies{.all = {Nil{}}}}));
  EXPECT_EQ(ask_at(second(110), QueryKind::value), Reply{Nil{}});
}

TEST_F(ExpiringKeys, KeepTheirDeadlineUnlessTheyAreSet) {
  set(100, "k", after_seconds(10));
  run(101, AddCommand{.key = view_of("k"), .by = 1});
  run(102, AppendCommand{.key = view_of("k"), .value = view_of("0")});
  set(103, "k", {.kind = ExpiryKind::keep});
  EXPECT_EQ(number(QueryKind::deadline_seconds), 110);
  set(104, "k", {});
  EXPECT_EQ(number(QueryKind::deadline_seconds), -1);
  pass(200);
  EXPECT_EQ(number(QueryKind::exists), 1);
}

TEST_F(ExpiringKeys, GetAndLoseDeadlines) {
  const Reply yes{std::int64_t{1}};
  const Reply no{std::int64_t{0}};
  EXPECT_EQ(expire(100, "k", after_seconds(5)), no);
  set(100, "k", {});
  EXPECT_EQ(expire(100, "k", {}), no);
  EXPECT_EQ(expire(100, "k", after_seconds(5), {.present = true}), no);
  EXPECT_EQ(expire(100, "k", after_seconds(5), {.later = true}), no);
  EXPECT_EQ(expire(100, "k", after_seconds(5), {.earlier = true}), yes);
  EXPECT_EQ(expire(100, "k", after_seconds(9), {.missing = true}), no);
  EXPECT_EQ(expire(100, "k", after_seconds(5), {.later = true}), no);
  EXPECT_EQ(expire(100, "k", after_seconds(9), {.present = true, .later = true}), yes);
  EXPECT_EQ(number(QueryKind::seconds_left), 9);
  EXPECT_EQ(expire(100, "k", {}), yes);
  EXPECT_EQ(number(QueryKind::seconds_left), -1);
  for (const Expiry past : {after_seconds(0), after_seconds(-200), at_second(0), at_second(-1)}) {
    set(100, "k", {});
    EXPECT_EQ(expire(100, "k", past), yes) << past.milliseconds;
    EXPECT_EQ(store.key_count(), 0U) << past.milliseconds;
  }
}

}  // namespace
}  // namespace proa::kv
