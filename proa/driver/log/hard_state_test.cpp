#include "proa/driver/log/hard_state.hpp"

#include <gtest/gtest.h>

#include <array>

#include "proa/store/memory_stable_store.hpp"

namespace proa::driver {
namespace {

TEST(SavedHardState, ComesBackAsItWas) {
  MemoryStableStore store;
  const HardState state{.term = {7},
                        .vote = Candidate{.id = {"b"}, .address = {"b:1"}},
                        .repair_floor = LogPosition{.term = {6}, .index = {300}},
                        .cluster = {5},
                        .catch_up_to = {400}};
  ASSERT_TRUE(save(store, state));
  const auto loaded = load_hard_state(store);
  ASSERT_TRUE(loaded);
  EXPECT_EQ(*loaded, state);
}

TEST(SavedHardState, HasNoVoteInALaterTerm) {
  MemoryStableStore store;
  ASSERT_TRUE(save(store, {.term = {7}, .vote = Candidate{.id = {"b"}, .address = {"b:1"}}}));
  ASSERT_TRUE(save(store, {.term = {8}}));
  EXPECT_EQ(*load_hard_state(store), HardState{.term = {8}});
}

TEST(SavedHardState, OfANewServerIsEmpty) {
  const MemoryStableStore store;
  EXPECT_EQ(*load_hard_state(store), HardState{});
}

// Some stores return no bytes for a missing key.
TEST(SavedHardState, OfNoBytesIsEmpty) {
  MemoryStableStore store;
  const std::array values{KeyValue{.key = "CurrentTerm", .value = SharedBytes::copy_of("")},
                          KeyValue{.key = "LastVoteTerm", .value = SharedBytes::copy_of("")}};
  ASSERT_TRUE(store.set(values));
  const auto loaded = load_hard_state(store);
  ASSERT_TRUE(loaded);
  EXPECT_EQ(*loaded, HardState{});
}

// Keys and byte order are those of hashicorp/raft and raft-boltdb, the highest byte first.
TEST(SavedHardState, UsesTheKeysOfHashicorpRaft) {
  MemoryStableStore store;
  ASSERT_TRUE(save(store, {.term = {258}, .vote = Candidate{.id = {"b"}, .address = {"b:1"}}}));
  const std::string number{"\0\0\0\0\0\0\1\2", 8};
  EXPECT_EQ(text_of(**store.get("CurrentTerm")), number);
  EXPECT_EQ(text_of(**store.get("LastVoteTerm")), number);
  EXPECT_EQ(text_of(**store.get("LastVoteCand")), "b:1");
}

TEST(SavedHardState, WithAWrongSizeIsCorrupt) {
  MemoryStableStore store;
  const std::array values{KeyValue{.key = "CurrentTerm", .value = SharedBytes::copy_of("7")}};
  ASSERT_TRUE(store.set(values));
  const auto loaded = load_hard_state(store);
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Errc::corrupt);
  EXPECT_NE(loaded.error().detail.find("CurrentTerm"), std::string::npos);
}

TEST(DataOfAServer, IsRefusedToAnother) {
  MemoryStableStore store;
  EXPECT_TRUE(check_server_id(store, {"a"}));
  ASSERT_TRUE(save_server_id(store, {"a"}));
  EXPECT_TRUE(check_server_id(store, {"a"}));
  const auto checked = check_server_id(store, {"b"});
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code, Errc::invalid_config);
}

TEST(DataOfAServer, IsRefusedWhenItsLogIsMissing) {
  MemoryStableStore store;
  const LogSummary untouched;
  LogSummary emptied;
  emptied.log.entries = {.first = {8}, .last = {7}};  // behind a snapshot
  EXPECT_TRUE(check_log(store, untouched));
  ASSERT_TRUE(note_log(store));
  ASSERT_TRUE(note_log(store));
  EXPECT_TRUE(check_log(store, emptied));
  LogSummary filled;
  filled.log.entries = {.first = {1}, .last = {3}};
  EXPECT_TRUE(check_log(store, filled));
  LogSummary rotten;
  rotten.rot_cut = LogPosition{.term = {1}, .index = {3}};
  EXPECT_TRUE(check_log(store, rotten)) << "the cut shows that the log had entries";
  const auto checked = check_log(store, untouched);
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code, Errc::corrupt);
}

// The server then waits for these entries before it votes.
TEST(DataOfAServer, MayLackTheEndOfALogThatReportsItsLoss) {
  MemoryStableStore store;
  const LogPosition last{.term = {1}, .index = {3}};
  ASSERT_TRUE(note_log_end(store, last));
  EXPECT_TRUE(loss_since_stop(store, {}, {}).value());
  EXPECT_FALSE(loss_since_stop(store, {.rot_cut = last}, {}).value());
}

}  // namespace
}  // namespace proa::driver
