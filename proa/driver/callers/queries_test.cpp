#include "proa/driver/callers/queries.hpp"

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct SlowQueries : PartsOfADriver {
  /// Adds queries of 4 ms, which note their number.
  void add(int count, LogIndex needed = {1}) {
    for (int number = 0; number < count; ++number) {
      auto query = [this, number] {
        journal.add(std::to_string(number));
        scheduler.at(scheduler.now() + 4ms, 0, [] {});
        scheduler.run_next();
        return 0;
      };
      queries.add(needed, std::make_shared<QueryOf<decltype(query)>>(query, caller<int>("read")));
    }
  }
  std::string run_batch() {
    EXPECT_TRUE(queries.start_next({1}, {}).empty());
    while (scheduler.run_next()) {
    }
    turn.end();
    return journal.take();
  }
};

TEST_F(SlowQueries, LeaveTheLaneToCommandsAfterAWhile) {
  add(5);
  EXPECT_EQ(run_batch(), "0 1 2");
  EXPECT_EQ(answered(), "read:ok read:ok read:ok");
  EXPECT_EQ(run_batch(), "3 4");
  EXPECT_EQ(queries.open(), 0U);
}

TEST_F(SlowQueries, RunAsLongAsTheyHaveWaitedForTheLane) {
  add(6);
  runtime->block_lane_until(Lane::fsm, scheduler.now() + 18ms);
  EXPECT_EQ(run_batch(), "0 1 2 3 4");
  EXPECT_EQ(run_batch(), "5");
}

TEST_F(SlowQueries, AreTakenBackOnlyIfTheyNeedMoreThanIsApplied) {
  add(1, {2});
  add(4);
  EXPECT_EQ(run_batch(), "0 1 2");
  add(2);
  const Queries::All later = queries.take_after({1});
  EXPECT_EQ(later.size(), 1U);
  EXPECT_EQ(queries.open(), 3U);
  callers.refuse(later, {});
  queries.stop({});
}

TEST_F(SlowQueries, AreGivenBackIfARestoredSnapshotEndsAfterTheirIndex) {
  add(4);
  EXPECT_EQ(run_batch(), "0 1 2");
  for (const LogIndex needed : {LogIndex{}, LogIndex{8}, LogIndex{9}})
    add(1, needed);
  const Queries::All outdated = queries.start_next({9}, {9});
  EXPECT_EQ(outdated.size(), 2U);
  EXPECT_EQ(queries.running(), 2U);
  callers.refuse(outdated, {});
  EXPECT_EQ(run_batch(), "0 0");
}

}  // namespace
}  // namespace proa::driver
