#include "proa/driver/apply/read_ahead.hpp"

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct WithALog : PartsOfADriver {
  /// The entries are in the log, and none is in the cache.
  void write(std::uint64_t count, std::size_t command_bytes = 1) {
    std::vector<NewEntry> entries(
        count, {.term = {1}, .data = SharedBytes::take(std::string(command_bytes, 'x'))});
    for (std::uint64_t at = 0; at < count; ++at)
      entries[at].index = log_cache.next_index() + at;
    ASSERT_TRUE(logs->write({.entries = EntryView{wire::encode_block(entries)}}));
    log_cache.restart(next(entries.back().index));
    journal.take();
  }
};

struct ReadingAhead : WithALog {
  std::string take(std::uint64_t first, std::uint64_t last) {
    const Result<EntryView> taken = reader.take({{first}, {last}});
    if (!taken) return to_string(taken.error().code);
    if (taken->empty()) return "nothing";
    return to_string(taken->first_index()) + ".." + to_string(taken->last_index());
  }

  ReadAhead reader{{.runtime = runtime, .logs = logs, .entries_max = 10, .bytes_max = 3500},
                   *fsm_reader_lane,
                   turn};
};

TEST_F(ReadingAhead, ReadsTwoPartsBeyondTheEntriesThatWereTaken) {
  write(100);
  EXPECT_EQ(take(1, 100), "nothing");
  settle();
  EXPECT_EQ(journal.take(), "read1..10 read11..20");
  EXPECT_EQ(turn.requests, 2U);
  EXPECT_EQ(take(1, 100), "1..10");
  settle();
  EXPECT_EQ(journal.take(), "read21..30");
}

TEST_F(ReadingAhead, BeginsAPartWhereTheBytesHaveEndedTheLastOne) {
  write(5, 1000);
  take(1, 5);
  settle();
  EXPECT_EQ(journal.take(), "read1..5 read4..5");
  EXPECT_EQ(take(1, 5), "1..3");
  EXPECT_EQ(take(4, 5), "4..5");
}

// Later entries may be uncommitted, or not on the disk yet.
TEST_F(ReadingAhead, ReadsNothingBeyondTheRange) {
  write(100);
  take(1, 4);
  settle();
  EXPECT_EQ(take(1, 4), "1..4");
  settle();
  EXPECT_EQ(journal.take(), "read1..4");
  EXPECT_EQ(take(5, 6), "nothing");
  settle();
  EXPECT_EQ(take(5, 6), "5..6");
}

TEST_F(ReadingAhead, KeepsTheRestOfAPartIfTheRangeGetsShorter) {
  write(10);
  take(1, 10);
  settle();
  EXPECT_EQ(take(1, 4), "1..4");
  EXPECT_EQ(take(5, 10), "5..10");
  EXPECT_EQ(journal.take(), "read1..10");
}

TEST_F(ReadingAhead, ReportsAnErrorAfterTheEntriesBeforeIt) {
  write(100);
  take(1, 100);
  settle();
  logs->read_fails = true;
  EXPECT_EQ(take(1, 100), "1..10");
  settle();
  EXPECT_EQ(take(11, 100), "11..20");
  EXPECT_EQ(take(21, 100), "io_error");
}

TEST_F(ReadingAhead, ReportsAStoreThatReturnsOtherEntries) {
  write(5);
  logs->reads_nothing = true;
  EXPECT_EQ(take(1, 5), "nothing");
  settle();
  EXPECT_EQ(take(1, 5), to_string(Errc::log_not_found));
}

// A snapshot has replaced the state and the beginning of the log.
TEST_F(ReadingAhead, IgnoresTheReadsForEntriesThatWereSkipped) {
  write(100);
  take(1, 100);
  logs->readable_from = {51};
  EXPECT_EQ(take(51, 100), "nothing");
  settle();
  EXPECT_EQ(journal.take(), "read1..10 read1..10") << "dropped reads count for the limit";
  EXPECT_EQ(take(51, 100), "nothing");
  settle();
  EXPECT_EQ(take(51, 100), "51..60");
  EXPECT_EQ(take(91, 100), "nothing") << "61..70 is read, and dropped";
  settle();
  EXPECT_EQ(take(91, 100), "91..100");
}

struct ReadingSmallEntries : WithALog {
  ReadAhead reader{{.runtime = runtime,
                    .logs = logs,
                    .entries_max = 1,
                    .bytes_max = 3500,
                    .part_bytes = SIZE_MAX},
                   *fsm_reader_lane,
                   turn};
};

TEST_F(ReadingSmallEntries, LimitsTheReadsOfAPart) {
  write(1000);
  ASSERT_TRUE(reader.take({{1}, {1000}}));
  settle();
  EXPECT_EQ(journal.words.size(), ReadAhead::kPartsMax * ReadAhead::kReadsMax);
}

TEST_F(ReadingSmallEntries, WakesNoThreadOnceTheRangeIsRead) {
  write(10);
  ASSERT_TRUE(reader.take({{1}, {10}}));
  settle();
  turn.requests = 0;
  EXPECT_EQ(reader.take({{1}, {10}}).value().size(), 1U);
  settle();
  EXPECT_EQ(turn.requests, 0U);
}

TEST_F(WithALog, TakesNoMoreBytesFromAPartThanFromOneRead) {
  ReadAhead reader{{.runtime = runtime,
                    .logs = logs,
                    .entries_max = 10,
                    .bytes_max = 3500,
                    .part_bytes = SIZE_MAX},
                   *fsm_reader_lane,
                   turn};
  write(5, 1000);
  ASSERT_TRUE(reader.take({{1}, {5}}));
  settle();
  EXPECT_EQ(reader.take({{1}, {5}}).value().size(), 3U);
  EXPECT_EQ(reader.take({{4}, {5}}).value().size(), 2U);
}

struct ApplyingFromTheLog : WithALog {
  void run_turn() {
    applier.start_next();
    settle();
  }
};

TEST_F(ApplyingFromTheLog, ReadsWhileTheStateMachineIsBusy) {
  write(5000, 500);  // two reads fill a part
  runtime->block_lane_until(Lane::fsm, scheduler.now() + 1h);
  applier.add({{1}, {5000}});
  run_turn();
  run_turn();
  EXPECT_EQ(applier.started(), LogIndex{1024});
  EXPECT_EQ(journal.take(), "read1..1024 read1025..2048 read2049..3072 read3073..4096");
}

TEST_F(ApplyingFromTheLog, AppliesOnePartInSeveralCalls) {
  write(2100);
  applier.add({{1}, {2100}});
  run_turn();
  EXPECT_EQ(journal.take(), "read1..1024 read1025..2048 read2049..2100");
  for (int turns = 0; turns < 3; ++turns)
    run_turn();
  EXPECT_EQ(journal.take(), "apply1..1024 apply1025..2048 apply2049..2100");
}

// A short task needs no other thread if the state machine is quick.
TEST_F(ApplyingFromTheLog, PostsTheCallsAsShortTasks) {
  struct ShortTasks final : LaneExecutor {
    void post(Fn<void()>) override { ADD_FAILURE() << "the task is not short"; }
    void post_short(Fn<void()> task) override { task(); }
  } lane;
  Applier quick{{.runtime = runtime, .fsm = fsm, .logs = logs},
                {.log_cache = log_cache,
                 .callers = callers,
                 .fsm_lane = lane,
                 .reader_lane = *fsm_reader_lane,
                 .turn = turn}};
  write(3);
  quick.add({{1}, {3}});
  for (int turns = 0; turns < 2; ++turns) {
    quick.start_next();
    settle();
  }
  EXPECT_EQ(quick.applied(), LogIndex{3});
}

TEST_F(ApplyingFromTheLog, TakesTheEntriesInTheCacheFromThere) {
  write(3);
  const NewEntry undurable{.index = {4}, .term = {1}, .data = bytes_of("x")};
  log_cache.append(EntryView{wire::encode_block({&undurable, 1})});
  add_entry(2, "old");
  add_entry(4, "new");
  applier.add({{1}, {4}});
  run_turn();
  EXPECT_EQ(journal.take(), "read1..3");
  run_turn();
  run_turn();
  EXPECT_EQ(answered(), "old:ok new:ok");
}

TEST_F(ApplyingFromTheLog, StopsTheServerAtTheEndOfTheTurnIfTheLogCannotBeRead) {
  write(3);
  logs->read_fails = true;
  applier.add({{1}, {3}});
  run_turn();
  applier.start_next();
  EXPECT_FALSE(turn.failure);
  turn.end();
  EXPECT_EQ(turn.failure.value_or(Error{}).detail, "the disk cannot be read");
  EXPECT_EQ(applier.started(), LogIndex{});
}

}  // namespace
}  // namespace proa::driver
