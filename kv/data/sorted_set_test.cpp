#include "kv/data/sorted_set.hpp"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

struct SortedSetPieces final : PieceSink, PieceSource {
  std::deque<std::uint64_t> numbers = {};
  std::vector<std::string> items = {};
  std::size_t taken = 0;

  void add(std::string_view piece) override { items.emplace_back(piece); }
  void add_number(std::uint64_t number) override { numbers.push_back(number); }
  Result<std::string_view> next() override {
    if (taken == items.size()) return fail(Errc::corrupt, "no more pieces");
    return items[taken++];
  }
  Result<std::uint64_t> next_number() override {
    const std::uint64_t number = numbers.front();
    numbers.pop_front();
    return number;
  }
};

void expect_scores(const SortedSet& set, const std::map<std::string, double>& model) {
  std::set<std::pair<double, std::string>> ordered;
  for (const auto& [member, score] : model)
    ordered.emplace(score, member);
  ASSERT_EQ(set.size(), ordered.size());
  std::uint64_t rank = 0;
  for (const auto& [score, member] : ordered) {
    EXPECT_EQ(set.score_of(member), score);
    EXPECT_EQ((*set.at(rank)).member, member);
    EXPECT_EQ(set.lower_bound(score, member).rank(), rank++);
  }
}

TEST(SortedSet, BehavesLikeAMapAndLeavesItsCopiesAlone) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  constexpr std::array kScores = {-kInfinity, -2.5, -5e-324, -0.0, 0.0, 5e-324, 1.0, kInfinity};
  Random random{1};
  Garbage garbage;
  SortedSet set;
  std::map<std::string, double> model;
  for (std::uint64_t round = 1; round <= 10; ++round) {
    const SortedSet copy = set;
    const auto copied = model;
    for (int step = 0; step < 300; ++step) {
      const std::string member = std::to_string(random.below(60 * round));
      const double score = kScores[random.below(kScores.size())];
      const bool adds = random.percent(80);
      EXPECT_EQ(adds ? set.add(member, score) : set.erase(member),
                adds ? model.insert_or_assign(member, score).second : model.erase(member) == 1);
    }
    const std::uint64_t erased = round % 5 == 0 ? set.size() - 12 : round;
    for (std::uint64_t i = 0; i < erased; ++i)
      model.erase(std::string((*set.at(9 + i)).member));
    set.erase(9, erased, garbage);
    expect_scores(copy, copied);
    expect_scores(set, model);
    SortedSetPieces pieces;
    set.save(pieces);
    set = SortedSet::load(pieces).value();
  }
  EXPECT_FALSE(set.is_small());
}

TEST(SortedSet, StaysLargeAfterALongMember) {
  const std::string member(200, 'x');
  SortedSet set;
  set.add("a", 1);
  EXPECT_EQ(set.encoding(), "listpack");
  set.add(member, 1);
  EXPECT_TRUE(set.erase(member));
  SortedSetPieces pieces;
  set.save(pieces);
  EXPECT_EQ(SortedSet::load(pieces).value().encoding(), "skiplist");
}

TEST(SortedSet, RefusesDamagedPieces) {
  const auto loads = [](std::uint64_t form, const std::vector<std::string>& items) {
    SortedSetPieces pieces;
    pieces.numbers = {form, items.size()};
    pieces.items = items;
    return SortedSet::load(pieces).has_value();
  };
  const std::string not_a_number(8, '\xFF');
  const std::string minus_zero = "\x7F" + std::string(7, '\xFF');
  const std::vector<std::vector<std::string>> damaged = {{},
                                                         {"short"},
                                                         {not_a_number},
                                                         {minus_zero},
                                                         {"score 2:a", "score 1:b"},
                                                         {"score 1:a", "score 2:a"}};
  for (const std::uint64_t form : {0U, 1U}) {
    EXPECT_TRUE(loads(form, {"score 1:b", "score 2:a"}));
    for (const auto& items : damaged)
      EXPECT_FALSE(loads(form, items));
  }
  EXPECT_FALSE(loads(2, {"score 1:a"}));
  EXPECT_FALSE(loads(1, {"score 1:" + std::string(65, 'x')}));
}

}  // namespace
}  // namespace proa::kv
