#include "server/replica/memory_budget.hpp"

#include <gtest/gtest.h>

#include "kv/level1/test_support.hpp"

namespace proa::server {
namespace {

kv::SetRangeCommand zeros(std::string_view key, std::uint64_t bytes) {
  return {.key = view_of(key), .offset = bytes, .value = view_of("x")};
}

struct Budget : ::testing::Test {
  bool takes(const kv::Command& command) {
    const auto share = budget.take(command, kv::encode_command(command).size()).value();
    if (share) last = *share;
    return share.has_value();
  }

  std::shared_ptr<kv::Store> store = std::make_shared<kv::Store>();
  MemoryBudget budget{store, {.data = 1'000'000, .capacity = 2'200'000}};
  MemoryBudget::Share last = {};
};

TEST_F(Budget, CountsACommandUntilItHasEnded) {
  EXPECT_TRUE(takes(zeros("a", 600'000)));
  EXPECT_FALSE(takes(zeros("b", 600'000)));
  budget.give_back(last);
  EXPECT_TRUE(takes(zeros("b", 600'000)));
}

TEST_F(Budget, CountsOnlyWhatAValueGrows) {
  kv::apply(*store, zeros("a", 600'000));
  EXPECT_TRUE(takes(zeros("a", 500'000)));
  EXPECT_FALSE(takes(zeros("a", 1'100'000)));
}

TEST_F(Budget, CountsACopyByItsSourceAlsoIfThatIsNotStoredYet) {
  const kv::CopyCommand copy{.from = view_of("a"), .to = view_of("b")};
  ASSERT_TRUE(takes(zeros("a", 600'000)));
  EXPECT_FALSE(takes(copy));
  kv::apply(*store, zeros("a", 600'000));
  budget.give_back(last);
  EXPECT_FALSE(takes(copy));
  EXPECT_TRUE(takes(kv::CopyCommand{.from = view_of("small"), .to = view_of("b")}));
}

TEST_F(Budget, CountsAllStepsOfATransaction) {
  using Steps = std::vector<kv::Step>;
  const kv::AddDecimalCommand digits{.key = view_of("n"), .by = view_of("1e4900")};
  EXPECT_FALSE(takes(kv::TransactionCommand{.steps = Steps(300, digits)}));
  kv::apply(*store, zeros("a", 600'000));
  const kv::RenameCommand rename{.from = view_of("a"), .to = view_of("b")};
  EXPECT_FALSE(takes(kv::TransactionCommand{.steps = {rename, zeros("a", 600'000)}}));
}

TEST_F(Budget, TakesWhatFreesOrReadsAtTheLimit) {
  kv::apply(*store, zeros("a", 1'010'000));
  const kv::DeleteCommand remove{.keys = {view_of("a")}};
  const kv::AddCommand add{.key = view_of("n")};
  EXPECT_FALSE(takes(add));
  EXPECT_TRUE(takes(remove));
  EXPECT_TRUE(takes(kv::FlushCommand{}));
  EXPECT_TRUE(takes(kv::TransactionCommand{.steps = {add, remove}}));
  kv::apply(*store, zeros("b", 200'000));
  EXPECT_FALSE(takes(kv::TransactionCommand{.steps = {add, remove}}));
  EXPECT_TRUE(takes(remove));
  EXPECT_TRUE(takes(kv::RenameCommand{.from = view_of("a"), .to = view_of("b")}));
  const std::string long_name(1000, 'b');
  EXPECT_FALSE(takes(kv::RenameCommand{.from = view_of("a"), .to = view_of(long_name)}));
}

TEST_F(Budget, OfANewLeaderTakesLittle) {
  budget.set_view(MemoryBudget::View::of_new_leader);
  EXPECT_TRUE(takes(zeros("a", 1000)));
  EXPECT_EQ(budget.take(zeros("a", 600'000), 0).error().code, Errc::busy);
}

TEST_F(Budget, LeavesABackupRoomBesideThePresentData) {
  EXPECT_EQ(budget.backup_bytes_max(), 1'000'000U);
  kv::apply(*store, zeros("a", 800'000));
  EXPECT_LT(budget.backup_bytes_max(), 700'000U);
}

}  // namespace
}  // namespace proa::server
