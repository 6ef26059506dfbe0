// The rules for damage, digests, levels and the time.

#include <gtest/gtest.h>

#include "proa/testing/check/detail/invariants_fixture_test.hpp"

namespace proa::testing {
namespace {

struct Repairs : ThreeServers {
  static constexpr LogPosition kOldEnd{Term{1}, LogIndex{3}};

  /// s2 starts with the first of its three entries.
  void lose_two_entries() {
    invariants.process_ended(1);
    invariants.log_opened(1, {.entries = {{1}, {1}}, .term_starts = {{Term{1}, LogIndex{1}}}}, {});
  }
  void damage_and_lose() {
    invariants.disk_damaged(1);
    lose_two_entries();
  }
  void save_state(const HardState& state) {
    invariants.hard_state_write_begins(1, state);
    invariants.hard_state_written(1, state);
  }
  void save_floor(std::optional<LogPosition> floor) {
    save_state({.term = {1}, .vote = sender("s1"), .torn_floor = floor});
  }
  void vote_for_s3(LogPosition its_end) {
    save_state({.term = {2}, .vote = sender("s3"), .torn_floor = kOldEnd});
    invariants.answers(
        1, RequestVoteRequest{.term = {2}, .candidate = sender("s3"), .last_log = its_end},
        RequestVoteReply{.term = {2}, .granted = true});
  }
  void lead_at_level(std::uint64_t level) {
    Configuration members = invariants.shadow(0).latest;
    members.level = level;
    invariants.core_state(0,
                          {.leads = true, .term = {1}, .latest = &members, .committed = &members});
  }
  void append_at(std::uint64_t index, std::int64_t unix_seconds) {
    const NewEntry entry{.index = {index}, .term = {1}, .appended_at = {unix_seconds}};
    write(1, {.entries = EntryView{wire::encode_block(std::span{&entry, 1})}});
  }
};

TEST_F(Repairs, OnlyDamageMayShortenALog) {
  damage_and_lose();
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  invariants.disk_repaired(1);
  invariants.log_opened(1, {}, {});
  EXPECT_EQ(verdict(), "durability");
}

TEST_F(Repairs, WhatAServerHasConfirmedStillCountsForACommit) {
  damage_and_lose();
  invariants.sends(0, append(1, kOldEnd, {}, 3));
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
}

TEST_F(Repairs, AFloorMustBeDurableBeforeTheNextWrite) {
  damage_and_lose();
  write(1, {.entries = entries(2, 1, "b")});
  EXPECT_EQ(verdict(), "a loss is remembered");
}

TEST_F(Repairs, AFloorMustStayUntilTheLogReachesIt) {
  damage_and_lose();
  save_floor(kOldEnd);
  write(1, {.entries = entries(2, 1, "b")});
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  save_floor({});
  EXPECT_EQ(verdict(), "a loss is remembered");
}

TEST_F(Repairs, AFloorMayGoThen) {
  damage_and_lose();
  save_floor(kOldEnd);
  write(1, {.entries = entries(2, 1, "bc")});
  save_floor({});
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  EXPECT_EQ(invariants.counters().losses_repaired, 1U);
}

TEST_F(Repairs, AVoteGoesOnlyToALogWithTheLostEntries) {
  damage_and_lose();
  vote_for_s3(kOldEnd);
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  vote_for_s3({Term{1}, LogIndex{2}});
  EXPECT_EQ(verdict(), "no vote after a loss");
}

TEST_F(Repairs, ALeaderIsOwedUnlessADoubtNeedsALostVoter) {
  lead_at_level(1);
  invariants.replaced(2, {.id = {"s3#2"}, .address = {"s3#2"}});
  save_floor(kOldEnd);
  EXPECT_FALSE(invariants.needs_lost_voter());
  save_floor(LogPosition{Term{1}, LogIndex{4}});
  EXPECT_TRUE(invariants.needs_lost_voter());
}

TEST_F(Repairs, OnlyAWrongStateMayDiverge) {
  invariants.state_went_wrong(1);
  invariants.core_state(1, {.term = {1}, .repair = Repair::diverged});
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  invariants.core_state(2, {.term = {1}, .repair = Repair::diverged});
  EXPECT_EQ(verdict(), "no false alarm");
}

TEST_F(Repairs, ADivergedServerMustNotLead) {
  invariants.state_went_wrong(0);
  invariants.core_state(0, {.leads = true, .term = {1}, .repair = Repair::diverged});
  EXPECT_EQ(verdict(), "no service without a state");
}

TEST_F(Repairs, AServerStaysDivergedUntilItRestoresASnapshot) {
  save_state({.term = {2}, .diverged_at = {2}});
  save_state({.term = {2}});
  EXPECT_EQ(verdict(), "no service without a state");
}

TEST_F(Repairs, ALevelNeedsAllMembers) {
  lead_at_level(1);
  invariants.set_level(0, 2);
  invariants.set_level(1, 2);
  lead_at_level(2);
  EXPECT_EQ(verdict(), "a level of all members");
}

TEST_F(Repairs, ALevelNeverFalls) {
  lead_at_level(2);
  lead_at_level(1);
  EXPECT_EQ(verdict(), "the level only rises");
}

TEST_F(Repairs, TheTimeNeverFalls) {
  append_at(4, 100);
  append_at(5, 100);
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  append_at(6, 99);
  EXPECT_EQ(verdict(), "the time only grows");
}

TEST_F(Repairs, OneWrongClockMustNotMoveTheTimeFar) {
  invariants.set_right_time([] { return WallTime{100}; });
  append_at(4, 101);
  EXPECT_EQ(verdict(), "good") << *invariants.violation();
  append_at(5, 3700);
  EXPECT_EQ(verdict(), "one wrong clock");
}

}  // namespace
}  // namespace proa::testing
