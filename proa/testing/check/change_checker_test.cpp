#include "proa/testing/check/change_checker.hpp"

#include <gtest/gtest.h>

namespace proa::testing {
namespace {

using enum Change::Kind;

/// The first entry has the voter s1. All calls and later entries are about s2.
struct ChangesOfAServer : ::testing::Test {
  ChangesOfAServer() { commit(std::nullopt); }

  std::size_t call(Change::Kind kind, std::uint64_t process = 1) {
    return checker.called(0, process, {.kind = kind, .server = {.id = {"s2"}}});
  }
  LogIndex commit(std::optional<Suffrage> suffrage) {
    Configuration members{{{.suffrage = Suffrage::voter, .id = {"s1"}, .address = {"a1"}}}};
    if (suffrage)
      members.servers.push_back({.suffrage = *suffrage, .id = {"s2"}, .address = {"a2"}});
    last = next(last);
    checker.committed(last, members);
    return last;
  }
  void end(std::size_t number, Outcome outcome) {
    checker.answered(number, fail(Error{.code = Errc::leadership_lost, .outcome = outcome}));
  }
  std::string finding() const { return checker.contradiction().value_or(""); }

  ChangeChecker checker;
  LogIndex last = {};
};

TEST_F(ChangesOfAServer, MayAddANonvoterBeforeItGetsItsVote) {
  const std::size_t added = call(add_voter);
  commit(Suffrage::nonvoter);
  checker.answered(added, commit(Suffrage::voter));
  const std::size_t demoted = call(demote_voter);
  checker.answered(demoted, commit(Suffrage::nonvoter));
  const std::size_t removed = call(remove_server);
  checker.answered(removed, commit(std::nullopt));
  EXPECT_EQ(finding(), "");
}

TEST_F(ChangesOfAServer, HaveNoEffectIfTheyAreRefused) {
  const std::size_t added = call(add_voter);
  commit(Suffrage::nonvoter);
  EXPECT_EQ(finding(), "");
  end(added, Outcome::not_executed);
  EXPECT_EQ(
      finding(),
      "entry 2 adds the nonvoter s2, but each call for that was refused or has had its effect");
}

TEST_F(ChangesOfAServer, HaveTheirEffectAtMostOnce) {
  end(call(add_voter), Outcome::unknown);
  commit(Suffrage::voter);
  end(call(remove_server), Outcome::unknown);
  commit(std::nullopt);
  EXPECT_EQ(finding(), "");
  commit(Suffrage::voter);
  EXPECT_EQ(finding(),
            "entry 4 gives a vote to s2, but each call for that was refused or has had its effect");
}

TEST_F(ChangesOfAServer, ExplainNoEarlierEntry) {
  commit(Suffrage::voter);
  end(call(add_voter), Outcome::unknown);
  EXPECT_TRUE(finding().starts_with("entry 2 gives a vote to s2")) << finding();
}

TEST_F(ChangesOfAServer, MayHappenLateIfTheirOutcomeIsUnknown) {
  end(call(add_nonvoter), Outcome::unknown);
  const std::size_t added = call(add_nonvoter);
  checker.answered(added, commit(Suffrage::nonvoter));
  const std::size_t removed = call(remove_server);
  checker.answered(removed, commit(std::nullopt));
  commit(Suffrage::nonvoter);
  EXPECT_EQ(finding(), "");
}

TEST_F(ChangesOfAServer, SucceedOnlyAtAnEntryThatShowsThem) {
  const std::size_t added = call(add_voter);
  checker.answered(added, commit(Suffrage::nonvoter));
  EXPECT_TRUE(finding().starts_with("add_voter of s2 succeeded at index 2, where the members are"))
      << finding();
}

TEST_F(ChangesOfAServer, SucceedOnlyAtANewEntry) {
  checker.answered(call(remove_server), last);
  EXPECT_EQ(finding(),
            "remove_server of s2 succeeded at index 1, where no configuration was committed after "
            "the call");
}

TEST_F(ChangesOfAServer, KeepTheirOrderInOneProcess) {
  const std::size_t added = call(add_voter);
  const std::size_t elsewhere = call(remove_server, 2);
  const std::size_t removed = call(remove_server);
  checker.answered(elsewhere, commit(std::nullopt));
  const LogIndex removal = commit(std::nullopt);
  checker.answered(added, commit(Suffrage::voter));
  EXPECT_EQ(finding(), "");
  checker.answered(removed, removal);
  EXPECT_EQ(finding(),
            "add_voter of s2 succeeded at index 4, and the later remove_server of s2 at 3");
}

TEST_F(ChangesOfAServer, NeedNotExplainAForcedRecovery) {
  checker.recovered();
  commit(Suffrage::voter);
  EXPECT_EQ(finding(), "");
  commit(std::nullopt);
  EXPECT_TRUE(finding().starts_with("entry 3 removes s2")) << finding();
}

}  // namespace
}  // namespace proa::testing
