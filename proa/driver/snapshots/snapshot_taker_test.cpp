// Goal: a stop does not wait for a long snapshot that only a threshold has asked for, and snapshots
// that replace unreadable ones have pauses. Method: the snapshot lane is blocked for a while.

#include "proa/driver/snapshots/snapshot_taker.hpp"

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

struct StopDuringASnapshot : PartsOfADriver {
  StopDuringASnapshot() {
    fsm->state_bytes = std::size_t{1} << 20;
    fsm->state_pieces = 2;
    taker.start();
    while (turn.requests == 0)  // until the threshold makes a snapshot due
      settle();
  }
  void begin(Duration takes) {
    runtime->block_lane_until(Lane::snapshot, scheduler.now() + takes);
    taker.start_next();
    settle();
    ASSERT_EQ(journal.take(), "view");
  }
  std::size_t stored_after_stop(Duration wait = 1s) {
    taker.stop(shutdown_error(Outcome::unknown), wait);
    while (scheduler.run_next()) {
    }
    turn.end();
    return snapshots->list().value().size();
  }

  SnapshotTaker taker{
      {.runtime = runtime, .fsm = fsm, .snapshots = snapshots, .logs = logs, .logger = logger},
      {.applier = applier, .snapshot_lane = *snapshot_lane, .turn = turn},
      {.snapshot_interval = 5ms, .snapshot_threshold = 1},
      [] {
        return SnapshotPoint{
            .applied = {.term = {1}, .index = {1}}, .last_log = {1}, .durable = {1}};
      }};
};

TEST_F(StopDuringASnapshot, CancelsItAfterTheWait) {
  begin(1100ms);
  EXPECT_EQ(stored_after_stop(), 0U);
}

TEST_F(StopDuringASnapshot, LetsAShorterOneEnd) {
  begin(900ms);
  EXPECT_EQ(stored_after_stop(), 1U);
}

TEST_F(StopDuringASnapshot, LetsEveryOneEndByDefault) {
  begin(1h);
  EXPECT_EQ(stored_after_stop(Config{}.shutdown_snapshot_wait), 1U);
}

TEST_F(StopDuringASnapshot, LetsThatOfACallerEnd) {
  taker.take(caller<SnapshotMeta>("snapshot"));
  begin(1h);
  EXPECT_EQ(stored_after_stop(), 1U);
}

TEST_F(StopDuringASnapshot, LetsOneEndThatReplacesADamagedOne) {
  taker.replace_newest();
  begin(1h);
  EXPECT_EQ(stored_after_stop(), 1U);
}

TEST_F(StopDuringASnapshot, LetsItEndIfDamageWasFoundMeanwhile) {
  begin(1h);
  taker.replace_newest();
  EXPECT_EQ(stored_after_stop(), 1U);
}

struct UnreadableSnapshots : StopDuringASnapshot {
  UnreadableSnapshots() { taker.reload({.snapshot_interval = 2min, .snapshot_threshold = 8192}); }
  /// Asks once a second, as a leader does for a peer.
  Duration pause_after_one_that(Duration takes) {
    taker.replace_newest();
    begin(takes);
    while (taker.busy())
      settle();
    const Instant stored = scheduler.now();
    while (!taker.busy()) {
      settle(1s);
      taker.replace_newest();
      taker.start_next();
    }
    return scheduler.now() - stored;
  }
};

TEST_F(UnreadableSnapshots, AreReplacedAgainAfterFiveSeconds) {
  EXPECT_EQ(pause_after_one_that(10ms), 5s);
}

TEST_F(UnreadableSnapshots, AreReplacedAgainAfterTenTimesAsLongAsThatTook) {
  EXPECT_EQ(pause_after_one_that(2950ms), 30s);
}

TEST_F(UnreadableSnapshots, AreReplacedOnceInEachInterval) {
  EXPECT_EQ(pause_after_one_that(1min), 2min);
}

}  // namespace
}  // namespace proa::driver
