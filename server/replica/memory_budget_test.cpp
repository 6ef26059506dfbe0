#include "server/replica/memory_budget.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kv/commands/test_support.hpp"

namespace proa::server {
namespace {

struct Budget : ::testing::Test {
  /// `fits`, `later` or `OOM`.
  std::string take(const std::vector<std::string>& lines) {
    std::vector<kv::Words> commands;
    commands.reserve(lines.size());
    for (const std::string& line : lines)
      commands.push_back(kv::words_of(line));
    const SharedBytes batch = redis->batch_of(commands);
    const auto share = budget.take(budget.need_of(batch).value(), batch.size());
    if (!share) return share.error().detail.contains(kMemoryIsUnsettled) ? "later" : "?";
    if (*share) last = **share;
    return *share ? "fits" : "OOM";
  }
  void run(std::string_view line) { ASSERT_FALSE((*redis)(line).starts_with('-')); }

  std::shared_ptr<kv::TestStore> redis = std::make_shared<kv::TestStore>();
  MemoryBudget budget{{redis, &redis->store}, {.data = 1'000'000, .capacity = 2'400'000}};
  MemoryBudget::Share last = {};
};

TEST_F(Budget, CountsACommandUntilItHasEnded) {
  EXPECT_EQ(take({"setrange a 600000 x"}), "fits");
  EXPECT_EQ(take({"setrange b 600000 x"}), "later");
  budget.give_back(last);
  EXPECT_EQ(take({"setrange b 600000 x"}), "fits");
}

TEST_F(Budget, CountsOnlyWhatAValueGrows) {
  EXPECT_EQ(take({"setrange a 600000 x", "setbit a 4800000 1"}), "fits");
  budget.give_back(last);
  run("setrange a 600000 x");
  EXPECT_EQ(take({"setrange a 500000 x"}), "fits");
  EXPECT_EQ(take({"setrange a 1100000 x"}), "OOM");
  EXPECT_EQ(take({"rename a b", "setrange a 500000 x"}), "OOM");
  EXPECT_EQ(take({"swapdb 0 1", "setrange a 500000 x"}), "OOM");
}

TEST_F(Budget, CountsACopyByItsSourceAlsoIfThatIsNotStoredYet) {
  EXPECT_EQ(take({"setrange a 600000 x", "copy a b"}), "OOM");
  ASSERT_EQ(take({"setrange a 600000 x"}), "fits");
  EXPECT_EQ(take({"copy a b"}), "later");
  run("setrange a 600000 x");
  budget.give_back(last);
  EXPECT_EQ(take({"copy a b"}), "OOM");
  EXPECT_EQ(take({"copy small b"}), "fits");
}

TEST_F(Budget, TakesOnlyWhatFreesOrReadsAtTheLimit) {
  run("setrange a 1010000 x");
  EXPECT_EQ(take({"incr n"}), "OOM");
  EXPECT_EQ(take({"del a", "incr n"}), "OOM");
  EXPECT_EQ(take({"get a", "rename a b", "del a", "flushall", "config set maxmemory 0"}), "fits");
  EXPECT_EQ(budget.bytes_to_evict(), 0U);
}

TEST_F(Budget, LetsWritesRunALittleAheadOfTheEviction) {
  run("setrange a 1010000 x");
  run("config set maxmemory-policy volatile-lru");
  EXPECT_EQ(take({"incr n"}), "OOM");
  run("expire a 100");
  EXPECT_EQ(budget.bytes_to_evict(), redis->store.bytes() - 1'000'000);
  EXPECT_EQ(take({"setrange b 200000 x"}), "fits");
  EXPECT_EQ(take({"incr n"}), "later");
  EXPECT_EQ(take({"setrange b 1200000 x"}), "OOM");
}

TEST_F(Budget, TakesTheLimitOfTheClusterWithinTheCapacity) {
  for (const auto& [setting, limit] :
       {std::pair{"5000", 5000U}, {"1gb", 2'100'000U}, {"0", 2'100'000U}}) {
    run(std::string{"config set maxmemory "} + setting);
    EXPECT_EQ(budget.limit(), limit);
  }
  EXPECT_EQ((MemoryBudget{{redis, &redis->store}, {.data = 7}}.limit()), 0U);
}

struct BudgetOfScripts : Budget {
  /// Runs a script that adds a string. `fits`, `later` or `OOM`.
  std::string add(const std::string& key, int bytes) {
    if (std::string taken = take({"eval s 0"}); taken != "fits") return taken;
    const std::string reply = (*redis)(kv::Words{
        "eval", "#!lua flags=allow-oom\nreturn redis.call('setrange', KEYS[1], ARGV[1], 'x')", "1",
        key, std::to_string(bytes)});
    budget.give_back(last);
    return reply.starts_with('-') ? reply.substr(1, 3) : "fits";
  }
};

TEST_F(BudgetOfScripts, LetsThemExceedTheLimitButNotTheCapacity) {
  int added = 0;
  while (added < 30 && add("k" + std::to_string(added), 100'000) == "fits")
    ++added;
  EXPECT_EQ(added, 22);
  EXPECT_LT(redis->store.bytes(), 2'400'000U);
}

TEST_F(BudgetOfScripts, LeavesRoomForOpenWritesAndForThoseThatComeMeanwhile) {
  EXPECT_EQ(add("a", 1'500'000), "OOM");  // writes may still take 1'000'000
  ASSERT_EQ(take({"setrange open 900000 x"}), "fits");
  EXPECT_EQ(add("a", 1'000'000), "fits");
  EXPECT_EQ(add("b", 500'000), "OOM");
}

TEST_F(BudgetOfScripts, HoldsThemBackUntilTheEvictionHasCaughtUp) {
  run("config set maxmemory-policy allkeys-lru");
  run("setrange a 1010000 x");
  EXPECT_EQ(add("b", 100'000), "fits");
  EXPECT_EQ(add("c", 1), "later");
  run("del a");
  EXPECT_EQ(add("c", 1), "fits");
}

TEST_F(Budget, OfANewLeaderTakesLittle) {
  budget.set_view(MemoryBudget::View::of_new_leader);
  EXPECT_EQ(take({"setrange a 1000 x"}), "fits");
  EXPECT_EQ(take({"setrange a 600000 x"}), "later");
}

TEST_F(Budget, LeavesABackupRoomBesideThePresentData) {
  EXPECT_EQ(budget.backup_bytes_max(), 1'000'000U);
  run("setrange a 800000 x");
  EXPECT_LT(budget.backup_bytes_max(), 800'000U);
}

}  // namespace
}  // namespace proa::server
