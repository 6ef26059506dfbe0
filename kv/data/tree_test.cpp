#include "kv/data/tree.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

struct ModelledTree {
  Tree tree = {};
  std::vector<std::string> model = {};

  auto place(std::uint64_t rank) { return model.begin() + static_cast<std::ptrdiff_t>(rank); }

  void insert(std::uint64_t rank, const std::string& item) {
    tree.insert(rank, item.substr(0, item.size() / 2), item.substr(item.size() / 2));
    model.insert(place(rank), item);
  }

  void change(Random& random, const std::string& item, bool grows, Garbage& garbage) {
    if (model.empty() || random.percent(grows ? 75 : 15)) {
      const std::uint64_t end = random.below(2) * model.size();
      return insert(random.percent(30) ? end : random.between(0, model.size()), item);
    }
    const std::uint64_t rank = random.below(model.size());
    if (random.percent(30)) {
      tree.replace(rank, item);
      model[rank] = item;
      return;
    }
    const std::uint64_t count =
        grows || random.percent(99) ? 1 : random.below(model.size() - rank + 1);
    count == 1 ? tree.erase(rank) : tree.erase(rank, count, garbage);
    model.erase(place(rank), place(rank + count));
  }

  bool agrees() const {
    Tree::Cursor cursor = tree.at(0);
    for (std::size_t rank = 0; rank < model.size(); ++rank, cursor.next()) {
      if (!cursor || cursor.rank() != rank || *cursor != model[rank]) return false;
    }
    if (cursor || cursor.rank() != model.size() || tree.size() != model.size()) return false;
    for (std::size_t rank = model.size(); rank-- > 0;) {
      cursor.previous();
      if (!cursor || *cursor != model[rank]) return false;
    }
    cursor.previous();
    return !cursor && tree.empty() == model.empty();
  }
};

Tree tree_of_equal_items(std::size_t count, std::size_t item_bytes, bool from_the_front = false) {
  Tree tree;
  const std::string item(item_bytes, 'x');
  for (std::size_t i = 0; i < count; ++i)
    tree.insert(from_the_front ? 0 : i, item);
  return tree;
}

TEST(Tree, BehavesLikeAVectorAndLeavesItsCopiesAlone) {
  for (const std::size_t length_max : {2U, 40U, 400U, 1500U, 3000U}) {
    SCOPED_TRACE(length_max);
    Random random{length_max};
    ModelledTree now;
    std::deque<ModelledTree> copies(2);
    Garbage garbage;
    for (int step = 0; step < 6000; ++step) {
      std::string item = std::to_string(step);
      item.resize(random.below(random.percent(1) ? 5000 : length_max), item.back());
      now.change(random, item, step % 3000 < 2500, garbage);
      garbage.free(1);
      if (step % 250 != 0) continue;
      ASSERT_TRUE(now.agrees() && copies.front().agrees()) << step;
      garbage.add(std::move(copies.front().tree));
      copies.pop_front();
      copies.push_back(now);
    }
  }
}

TEST(Tree, FindsTheLowerBoundAlsoAmongItemsWithEqualBeginnings) {
  Random random{1};
  const auto random_item = [&random] {
    std::string item(random.below(2) * 9, 'p');
    for (std::uint64_t left = random.below(12); left > 0; --left)
      item += std::string_view{"\0a\xff", 3}[random.below(3)];
    return item + std::string(random.below(2) * 400, '\0');
  };
  ModelledTree sorted;
  for (int step = 0; step < 5000; ++step) {
    const std::string item = random_item();
    const auto expected = std::ranges::lower_bound(sorted.model, item);
    const Tree::Cursor found = sorted.tree.lower_bound(item);
    ASSERT_EQ(found.rank(), static_cast<std::uint64_t>(expected - sorted.model.begin()));
    ASSERT_EQ(static_cast<bool>(found), expected != sorted.model.end());
    ASSERT_TRUE(!found || *found == *expected);
    if (found && random.percent(25)) {
      sorted.tree.erase(found.rank());
      sorted.model.erase(expected);
    } else {
      sorted.insert(found.rank(), item);
    }
  }
}

TEST(Tree, NeedsLittleMoreMemoryThanItsItems) {
  EXPECT_EQ(tree_of_equal_items(0, 10).bytes(), 0U);
  EXPECT_EQ(tree_of_equal_items(3, 10).bytes(), 48U);
  EXPECT_LT(tree_of_equal_items(10'000, 20).bytes(), 230'000U);
  Tree tree = tree_of_equal_items(10'000, 20, true);
  EXPECT_LT(tree.bytes(), 230'000U);

  Random random{1};
  while (tree.size() > 500)
    tree.erase(random.below(tree.size()));
  EXPECT_LT(tree.bytes(), 15'000U);
}

TEST(Tree, DoesNotCopyALargeItemWhenItsNeighboursChange) {
  Tree tree = tree_of_equal_items(10, 10);
  tree.insert(5, std::string(100'000, 'L'));
  const Tree copy = tree;
  for (std::uint64_t i = 0; i < 500; ++i) {
    tree.insert(5 + i + 1, "after");
    tree.insert(5 + i, "before");
  }
  EXPECT_EQ(static_cast<const void*>(tree[505].data()), copy[5].data());
  EXPECT_LT(tree.bytes(), copy.bytes() + 10'000);
}

TEST(Garbage, FreesALargeTreeInStepsAndAShortOneAtOnce) {
  Garbage garbage;
  garbage.add(tree_of_equal_items(10, 10));
  EXPECT_TRUE(garbage.empty());

  Tree tree = tree_of_equal_items(2000, 1500);
  tree.erase(1, 1998, garbage);
  int steps = 0;
  for (; !garbage.empty(); ++steps)
    garbage.free(100);
  EXPECT_GT(steps, 15);
  EXPECT_LT(steps, 25);
}

}  // namespace
}  // namespace proa::kv
