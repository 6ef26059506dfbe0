#include "proa/testing/check/linearizability.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <numeric>

#include "proa/base/random.hpp"

namespace proa::testing {
namespace {

using Kind = Operation::Kind;
using ::testing::HasSubstr;

/// Called and answered at these moments; 0: not answered.
struct At {
  int called = 0;
  int answered = 0;
};

Operation operation(Kind kind, At at, Value answer = {}, std::string input = {}) {
  Operation made{.kind = kind, .key = "k", .input = std::move(input), .answer = std::move(answer)};
  made.called = Instant{Duration{at.called}};
  if (at.answered != 0) made.answered = Instant{Duration{at.answered}};
  return made;
}
Operation read(At at, Value value) { return operation(Kind::read, at, std::move(value)); }
Operation write(At at, std::string value) {
  return operation(Kind::write, at, {}, std::move(value));
}

Verdict verdict_of(const std::vector<Operation>& history) {
  return judge(history, KeyValueModel{}).verdict;
}
constexpr Verdict kGood = Verdict::linearizable;
constexpr Verdict kBad = Verdict::not_linearizable;

TEST(Linearizability, ALostWriteIsBad) {
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), read({3, 4}, "a")}), kGood);
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), read({3, 4}, {})}), kBad);
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), write({3, 4}, "b"), read({5, 6}, "a")}), kBad);
}

TEST(Linearizability, OverlappingOperationsMayHaveAnyOrder) {
  const std::vector<Operation> begun = {write({1, 10}, "a"), write({2, 9}, "b")};
  for (const char* last : {"a", "b"}) {
    std::vector<Operation> history = begun;
    history.push_back(read({11, 12}, last));
    EXPECT_EQ(verdict_of(history), kGood);
    history.push_back(read({13, 14}, last == std::string("a") ? "b" : "a"));
    EXPECT_EQ(verdict_of(history), kBad);
  }
}

TEST(Linearizability, AnOperationThatEndsWhenAnotherBeginsOverlapsIt) {
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), read({2, 3}, {})}), kGood);
}

TEST(Linearizability, AnUnknownOutcomeIsAtAnyLaterTimeOrNever) {
  const Operation lost = write({1, 0}, "a");
  EXPECT_EQ(verdict_of({lost, read({3, 4}, {}), read({5, 6}, {})}), kGood);
  EXPECT_EQ(verdict_of({lost, read({3, 4}, {}), read({5, 6}, "a")}), kGood);
  EXPECT_EQ(verdict_of({lost, read({3, 4}, "a"), read({5, 6}, {})}), kBad);
  EXPECT_EQ(verdict_of({read({1, 2}, "a"), write({3, 0}, "a")}), kBad);
}

TEST(Linearizability, OfIncrementsWithUnknownOutcomes) {
  const auto increment = [](At at, Value answer) {
    return operation(Kind::increment, at, std::move(answer));
  };
  const Operation unknown = increment({1, 0}, {});
  const Operation first = increment({5, 6}, "1");
  EXPECT_EQ(verdict_of({unknown, read({3, 4}, {}), first, read({7, 8}, "2")}), kGood);
  EXPECT_EQ(verdict_of({unknown, first, unknown, increment({9, 10}, "4")}), kGood);
  EXPECT_EQ(verdict_of({unknown, first, increment({9, 10}, "4")}), kBad);
  EXPECT_EQ(verdict_of({first, read({7, 8}, {})}), kBad);
}

TEST(Linearizability, KeysAreCheckedSeparately) {
  Operation elsewhere = read({3, 4}, {});
  elsewhere.key = "other";
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), elsewhere}), kGood);
  elsewhere.answer = "a";
  const Judgement judged = judge({write({1, 2}, "a"), elsewhere}, KeyValueModel{});
  EXPECT_EQ(judged.verdict, kBad);
  EXPECT_EQ(judged.key, "other");
}

TEST(Linearizability, OfComparingAndSetting) {
  Operation set = operation(Kind::compare_and_set, {3, 4}, "yes", "b");
  set.expected = "a";
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), set, read({5, 6}, "b")}), kGood);
  EXPECT_EQ(verdict_of({write({1, 2}, "a"), set, read({5, 6}, "a")}), kBad);
  EXPECT_EQ(verdict_of({write({1, 2}, "c"), set}), kBad);
  set.answer = "no";
  EXPECT_EQ(verdict_of({write({1, 2}, "c"), set, read({5, 6}, "c")}), kGood);
}

TEST(Linearizability, OfRemovingAndCounting) {
  EXPECT_EQ(
      verdict_of({operation(Kind::increment, {1, 2}, "1"), operation(Kind::increment, {3, 4}, "2"),
                  operation(Kind::remove, {5, 6}, "yes"), operation(Kind::remove, {7, 8}, "no")}),
      kGood);
  EXPECT_EQ(verdict_of(
                {operation(Kind::increment, {1, 4}, "1"), operation(Kind::increment, {2, 3}, "1")}),
            kBad);
  EXPECT_EQ(judge({operation(Kind::increment, {1, 2}, "1")}, RegisterModel{}).verdict, kBad);
}

TEST(Linearizability, ASearchBeyondItsLimitIsUndecided) {
  std::vector<Operation> history;
  for (int i = 1; i <= 12; ++i)
    history.push_back(write({i, 100 + i}, std::to_string(i)));
  history.push_back(read({200, 201}, "not written"));
  EXPECT_EQ(judge(history, KeyValueModel{}, {.steps_max = 100}).verdict, Verdict::undecided);
  EXPECT_EQ(verdict_of(history), kBad);
}

// The drawing leaves out everything after the first moment without an order.
TEST(Linearizability, ACounterexampleIsDrawn) {
  std::vector<Operation> history = {write({1, 2}, "a"), write({3, 6}, "b"), read({4, 5}, "b"),
                                    read({7, 9}, "a"),  write({8, 0}, "c"), read({20, 21}, "c")};
  for (std::size_t client = 0; client < history.size(); ++client)
    history[client].client = client;
  EXPECT_EQ(judge(history, RegisterModel{}).drawing,
            "no order exists; the longest one found has 3 operations and ends with 'b', and those "
            "marked have no place in it:\n"
            "  c0   |--|                     write 'a'\n"
            "  c1         |--------|         write 'b'\n"
            "  c2            |--|            read = 'b'\n"
            "  c3                     |--|   read = 'a'   <--\n");
}

/// Tries every order of all answered operations and some of the others.
bool has_order(const std::vector<Operation>& history, std::vector<bool> placed,
               const Value& value) {
  bool all = true;
  for (std::size_t i = 0; i < history.size(); ++i)
    all = all && (placed[i] || !history[i].answered);
  if (all) return true;
  for (std::size_t i = 0; i < history.size(); ++i) {
    if (placed[i]) continue;
    bool may_be_next = true;
    for (std::size_t j = 0; j < history.size(); ++j) {
      const bool is_before = history[j].answered && *history[j].answered < history[i].called;
      may_be_next = may_be_next && (placed[j] || !is_before);
    }
    const auto after = KeyValueModel{}.after(value, history[i]);
    if (!may_be_next || !after) continue;
    placed[i] = true;
    if (has_order(history, placed, *after)) return true;
    placed[i] = false;
  }
  return false;
}

/// A history of a correct store. In half of the cases one answer is then changed.
std::vector<Operation> random_history(Random& random, unsigned unknown_percent) {
  struct Step {
    int at = 0;
    std::size_t operation = 0;
  };
  std::vector<Operation> history;
  std::vector<Step> steps;
  for (std::size_t i = 0; i < 7; ++i) {
    const int at = static_cast<int>(1 + random.below(30));
    const auto early = static_cast<int>(random.below(10));
    const auto late = static_cast<int>(random.below(10));
    Operation made =
        operation(static_cast<Kind>(random.below(5)),
                  {at + 10 - early, random.percent(unknown_percent) ? 0 : at + 10 + late});
    made.client = i;
    made.input = std::to_string(random.below(3));
    if (random.below(2) == 0) made.expected = std::to_string(random.below(3));
    history.push_back(made);
    steps.push_back({.at = at, .operation = i});
  }
  std::ranges::sort(steps, {}, [](const Step& step) { return std::pair(step.at, step.operation); });
  Value value;
  for (const Step& step : steps) {
    Operation& made = history[step.operation];
    if (!made.answered && random.below(2) == 0) continue;  // never
    for (const Value& answer :
         {value, Value{"yes"}, Value{"no"}, Value{"1"}, Value{"2"}, Value{"3"}, Value{"4"},
          Value{"5"}, Value{"6"}, Value{"7"}, Value{"8"}}) {
      made.answer = answer;
      if (KeyValueModel{}.after(value, made)) break;
    }
    value = KeyValueModel{}.after(value, made).value();
  }
  if (random.below(2) == 0) history[random.below(7)].answer = std::to_string(random.below(3));
  return history;
}

// Goal: the search finds an order if and only if there is one. Method: compare it with trying all
// orders, on small histories of a correct store, half of them with a changed answer. Many outcomes
// are unknown, because that is where the search skips most orders.
TEST(Linearizability, AgreesWithTryingEveryOrder) {
  Random random{7};
  int good = 0;
  int bad = 0;
  for (unsigned i = 0; i < 6000; ++i) {
    const std::vector<Operation> history = random_history(random, 20 + i % 3 * 20);
    const bool expected = has_order(history, std::vector<bool>(history.size()), {});
    const Judgement judged = judge(history, KeyValueModel{});
    ASSERT_EQ(judged.verdict, expected ? kGood : kBad) << to_text(history) << judged.drawing;
    ++(expected ? good : bad);
  }
  EXPECT_GT(good, 1000);
  EXPECT_GT(bad, 300);
}

TEST(HistoryText, IsParsedToTheSameHistory) {
  Random random{8};
  for (int i = 0; i < 100; ++i) {
    std::vector<Operation> history = random_history(random, 20);
    history.front().key = "a key\n%'";
    for (Operation& made : history) {  // the text leaves out fields that the kind does not have
      if (made.kind != Kind::compare_and_set) made.expected.reset();
      if (made.kind != Kind::compare_and_set && made.kind != Kind::write) made.input.clear();
      if (!made.answered || made.kind == Kind::write) made.answer.reset();
    }
    const auto parsed = parse_history(to_text(history));
    ASSERT_TRUE(parsed) << parsed.error().detail;
    EXPECT_EQ(*parsed, history);
  }
}

TEST(HistoryText, NamesTheInvalidLine) {
  for (const char* line : {"c1 1..2 'k' jump", "c1 1.2 'k' read", "x1 1..2 'k' read",
                           "c1 1..2 k read", "c1 1..2 'k' write", "c1 1..2 'k' read = 'a' 'b'"}) {
    const auto parsed = parse_history(line);
    ASSERT_FALSE(parsed) << line;
    EXPECT_THAT(parsed.error().detail, HasSubstr(line));
  }
}

}  // namespace
}  // namespace proa::testing
