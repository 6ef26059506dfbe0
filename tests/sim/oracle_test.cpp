#include "tests/sim/oracle.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace proa::sim {
namespace {

using ::testing::StartsWith;

/// A command is applied at 1. A leader has stored a restore at 10, whose outcome is unknown.
struct OracleAfterARestore : ::testing::Test {
  OracleAfterARestore() {
    old = apply(oracle.new_attempt(), {1}, {});
    sent_before = oracle.new_attempt();
    restored = store_restore({10});
  }
  Appended apply(AttemptId attempt, LogIndex index, const Appended& before) {
    const Appended after{.count = before.count + 1, .chain = before.chain + attempt.value};
    oracle.applied(attempt, index, before, after);
    return after;
  }
  Appended store_restore(LogIndex last) {
    const Appended state = oracle.new_restore();
    oracle.restore_stored(state, last);
    oracle.restored({}, state);
    return state;
  }

  std::string violation;
  Oracle oracle{[this](std::string what) {
    if (violation.empty()) violation = std::move(what);
  }};
  AttemptId sent_before;
  Appended old;
  Appended restored;
};

TEST_F(OracleAfterARestore, TheClusterMayGoOnWithoutIt) {
  const Appended later = apply(oracle.new_attempt(), {10}, old);
  oracle.has_read(0, later);
  EXPECT_TRUE(oracle.is_in_doubt(restored));
  EXPECT_EQ(violation, "");
}

TEST_F(OracleAfterARestore, TheClusterMayGoOnWithItWhileASlowServerAppliesEarlierCommands) {
  apply(oracle.new_attempt(), {12}, restored);
  apply(sent_before, {2}, old);
  EXPECT_FALSE(oracle.is_in_doubt(restored));
  EXPECT_EQ(violation, "");
}

TEST_F(OracleAfterARestore, ItMustNotReplaceALaterWrite) {
  apply(oracle.new_attempt(), {3}, old);
  apply(oracle.new_attempt(), {12}, restored);
  EXPECT_THAT(violation, StartsWith("lost: the restore at 10 replaces the write 3 at 3"));
}

TEST_F(OracleAfterARestore, ItMustNotReplaceALaterRestore) {
  oracle.restore_acknowledged(store_restore({5}));
  oracle.has_read(0, restored);
  EXPECT_THAT(violation, StartsWith("lost: the restore at 10 replaces the restore at 5"));
}

TEST_F(OracleAfterARestore, ItMustNotBeLostOnceAReadHasReturnedIt) {
  oracle.has_read(0, restored);
  apply(sent_before, {11}, old);
  EXPECT_THAT(violation, StartsWith("replicas differ: write 2 is applied at 11 to another state"));
}

TEST_F(OracleAfterARestore, ItMustNotShareItsIndexWithACommand) {
  apply(sent_before, {10}, old);
  oracle.restore_acknowledged(restored);
  EXPECT_THAT(violation, StartsWith("replicas differ: at 10 one server has a restored state"));
}

TEST_F(OracleAfterARestore, ItMustNotFailAsNotExecuted) {
  oracle.restore_failed(restored, refusal(Errc::busy, "try again"));
  EXPECT_THAT(violation, StartsWith("not executed: a restore failed"));
}

}  // namespace
}  // namespace proa::sim
