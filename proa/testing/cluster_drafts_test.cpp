// What the simulator finds in state machines with drafts.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/port/value_fsm.hpp"
#include "proa/testing/check/draft_checker.hpp"
#include "proa/testing/cluster.hpp"

namespace proa::testing {
namespace {

enum class DraftMistake : std::uint8_t { none, keeps_state, keeps_state_of_digest, ignores_round };

/// Each command becomes the number after the last one.
struct NextNumber : ValueFsm<std::int64_t> {
  explicit NextNumber(DraftMistake made) : mistake(made) {}
  bool needs_draft(ByteView command) const override { return text_of(command) == "next"; }
  void draft(std::span<const Committed> round, Drafts& drafts) override {
    std::int64_t number = value();
    for (std::size_t at = 0; at < round.size(); ++at) {
      EXPECT_TRUE(round[at].extensions.empty());
      drafts.replace(at, bytes_of(mistake == DraftMistake::ignores_round ? number + 1 : ++number));
    }
    has_drafted = true;
  }
  std::any apply_one(std::int64_t& last, const Committed& entry) override {
    const std::int64_t number = as_int64(entry.command).value_or(0);
    return std::exchange(last, number) + 1 == number;
  }
  DigestTask digest() override {
    if (mistake != DraftMistake::keeps_state_of_digest) return {};
    return [digest = has_drafted ? 1U : 0U]() -> Result<std::uint64_t> { return digest; };
  }
  DraftMistake mistake;
  bool has_drafted = false;
};

template <DraftMistake kMistake>
struct NextNumbers : Workload {
  std::shared_ptr<Fsm> make_fsm() override { return std::make_shared<NextNumber>(kMistake); }
  SharedBytes next_command(Choices&) override { return bytes_of(std::string_view{"next"}); }
  std::optional<std::string> state_of(const Fsm& fsm) override {
    const auto& numbers = static_cast<const NextNumber&>(fsm);
    const bool has_changed = kMistake == DraftMistake::keeps_state && numbers.has_drafted;
    return std::to_string(numbers.value()) + (has_changed ? " and a draft" : "");
  }
  std::string check_answer(ByteView, const Applied& answer) override {
    return std::any_cast<bool>(answer.response) ? "" : "a number is not the next one";
  }
};

template <DraftMistake kMistake>
std::string finding_with() {
  return explore<NextNumbers<kMistake>>({}, {.count = 5}).finding.value_or(Finding{}).what;
}

TEST(ADraft, ThatIsRightPassesUnderAllFaults) {
  const Exploration explored = explore<NextNumbers<DraftMistake::none>>({}, {.count = 5});
  EXPECT_FALSE(explored.finding) << to_string(explored);
  EXPECT_GE(explored.facts.acknowledged, 500U);
}

TEST(ADraft, ThatChangesTheStateIsFound) {
  EXPECT_THAT(finding_with<DraftMistake::keeps_state>(), ::testing::HasSubstr("run Fsm::draft"));
  EXPECT_THAT(finding_with<DraftMistake::keeps_state_of_digest>(),
              ::testing::StartsWith("drafts: Fsm::draft has changed the digest"));
}

TEST(ADraft, ThatIgnoresEarlierCommandsOfItsRoundIsFound) {
  EXPECT_EQ(finding_with<DraftMistake::ignores_round>(),
            "check_answer: a number is not the next one");
}

TEST(TheDraftChecker, TakesOnlyTheDraftedPlaceTimeAndState) {
  const Committed drafted{
      .index = {7}, .term = {2}, .appended_at = {.unix_seconds = 5}, .command = view_of("!")};
  DraftChecker checker;
  checker.asked(view_of("?"), true);
  checker.drafted({.entry = drafted, .unapplied = {{5}, {6}}});
  const auto passes = [&](const std::function<void(Committed&)>& change, LogIndex command = {}) {
    Committed entry = drafted;
    change(entry);
    return !checker.check(entry, [&](LogIndex index) { return index == command; });
  };
  EXPECT_TRUE(passes([](Committed&) {}, {4}));
  EXPECT_FALSE(passes([](Committed&) {}, {6}));
  EXPECT_FALSE(passes([](Committed& entry) { entry.index = {8}; }));
  EXPECT_FALSE(passes([](Committed& entry) { entry.term = {3}; }));
  EXPECT_FALSE(passes([](Committed& entry) { entry.appended_at.nanoseconds = 1; }));
  EXPECT_FALSE(passes([](Committed& entry) { entry.command = view_of("?"); }));
  checker.asked(view_of("!"), false);
  EXPECT_TRUE(passes([](Committed& entry) { entry.index = {8}; }));
}

}  // namespace
}  // namespace proa::testing
