#include "proa/testing/check/command_checker.hpp"

#include <gtest/gtest.h>

#include "proa/testing/replay/readable.hpp"

namespace proa::testing {
namespace {

struct CommandCheckerTest : ::testing::Test {
  AttemptId send(const std::string& command) {
    const AttemptId attempt = checker.new_attempt();
    checker.set_command(attempt, SharedBytes::copy_of(command));
    return attempt;
  }
  std::string found;
  CommandChecker checker{
      [this](AttemptId attempt) { return readable(checker.command_of(attempt)); },
      [this](std::string what) { found = std::move(what); }};
};

TEST_F(CommandCheckerTest, AcceptsACommandThatIsAppliedAndAcknowledgedOnce) {
  const AttemptId attempt = send("a");
  checker.applied(attempt, LogIndex{5});
  checker.applied(attempt, LogIndex{5});  // on another server
  EXPECT_TRUE(checker.acknowledged(attempt, LogIndex{5}, 5));
  checker.check_nothing_is_lost(LogIndex{5});
  EXPECT_EQ(found, "");
  EXPECT_EQ(checker.acknowledged_commands(), 1U);
}

TEST_F(CommandCheckerTest, ReportsAnAcknowledgedCommandThatWasNotApplied) {
  EXPECT_FALSE(checker.acknowledged(send("a"), LogIndex{5}, 5));
  EXPECT_EQ(found, "acknowledged: \"a\" at 5, but it was applied at 0");
}

TEST_F(CommandCheckerTest, ReportsACommandThatIsAppliedTwice) {
  const AttemptId attempt = send("a");
  checker.applied(attempt, LogIndex{5});
  checker.applied(attempt, LogIndex{7});
  EXPECT_EQ(found, "applied twice: \"a\" at 5 and at 7");
}

TEST_F(CommandCheckerTest, ReportsAnAppliedCommandThatFailedAsNotExecuted) {
  const Error refusal{.code = Errc::not_leader, .outcome = Outcome::not_executed};
  const AttemptId early = send("early");
  checker.failed(early, refusal);
  EXPECT_EQ(found, "");
  checker.applied(early, LogIndex{5});
  EXPECT_TRUE(found.starts_with("not executed: \"early\" failed")) << found;
  const AttemptId late = send("late");
  checker.applied(late, LogIndex{6});
  checker.failed(late, refusal);
  EXPECT_TRUE(found.starts_with("not executed: \"late\" failed")) << found;
}

TEST_F(CommandCheckerTest, AcceptsBothResultsOfACommandWhoseOutcomeIsUnknown) {
  const AttemptId attempt = send("a");
  checker.failed(attempt, {.code = Errc::leadership_lost, .outcome = Outcome::unknown});
  checker.applied(attempt, LogIndex{5});
  EXPECT_EQ(found, "");
}

// Thesis §6.4: a read sees every command that was acknowledged or read before it began.
TEST_F(CommandCheckerTest, ReportsAReadOfAnOlderStateThanOneThatIsKnown) {
  const AttemptId attempt = send("a");
  checker.applied(attempt, LogIndex{5});
  checker.acknowledged(attempt, LogIndex{5}, 5);
  checker.has_read(checker.known_by_now(), 6);
  EXPECT_EQ(found, "");
  checker.has_read(checker.known_by_now(), 5);
  EXPECT_TRUE(found.starts_with("linearizable reads:")) << found;
}

TEST_F(CommandCheckerTest, ReportsAnAcknowledgedCommandAfterTheLastAppliedOne) {
  const AttemptId attempt = send("a");
  checker.applied(attempt, LogIndex{5});
  checker.acknowledged(attempt, LogIndex{5}, 5);
  checker.check_nothing_is_lost(LogIndex{4});
  EXPECT_TRUE(found.starts_with("lost: \"a\"")) << found;
}

TEST_F(CommandCheckerTest, ListsCommandsInTheOrderOfTheLog) {
  checker.applied(send("b"), LogIndex{8});
  checker.applied(send("a"), LogIndex{5});  // by a server that lags behind
  EXPECT_EQ(checker.last_command_up_to(LogIndex{4}), LogIndex{});
  EXPECT_EQ(checker.last_command_up_to(LogIndex{5}), LogIndex{5});
  EXPECT_EQ(checker.last_command_up_to(LogIndex{7}), LogIndex{5});
  EXPECT_EQ(checker.last_command_up_to(LogIndex{9}), LogIndex{8});
  EXPECT_EQ(checker.list(LogIndex{}, LogIndex{8}), "\n    5: \"a\"\n    8: \"b\"");
  EXPECT_EQ(checker.list(LogIndex{5}, LogIndex{8}), "\n    8: \"b\"");
}

TEST(Readable, ShowsTextAsTextAndBytesAsDigits) {
  EXPECT_EQ(readable(view_of("put x")), "\"put x\"");
  EXPECT_EQ(readable(bytes_of(std::int64_t{258})), "0x0201000000000000");
  EXPECT_EQ(readable({}), "nothing");
}

TEST(Readable, ShowsWhereTwoStatesBeginToDiffer) {
  EXPECT_EQ(difference("one two", "one too"),
            "byte 5 is the first that differs:\n    \"one two\"\n    \"one too\"");
  EXPECT_NE(difference("one", "one and a half").find("byte 3"), std::string::npos);
}

}  // namespace
}  // namespace proa::testing
