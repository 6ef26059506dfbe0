// Goal: a store whose data does not fit says so before the kernel kills its process.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kv/level1/test_support.hpp"

namespace proa::kv {
namespace {

struct SmallStore : ::testing::Test {
  static Command filling(std::string_view key) {
    return SetRangeCommand{.key = view_of(key), .offset = 600'000, .value = view_of("x")};
  }
  Result<void> restore_with(const std::vector<std::string_view>& keys) {
    Store other;
    for (const std::string_view key : keys)
      apply(other, filling(key));
    const std::string bytes = snapshot_of(other);
    StringSource source{bytes};
    return store.restore(source);
  }

  std::string why = {};
  Store store{[this](Error error) { why = std::move(error.detail); }, 1'000'000};
};

TEST_F(SmallStore, StopsInALogThatDoesNotFit) {
  apply(store, filling("a"));
  EXPECT_EQ(why, "");
  apply(store, filling("b"));
  apply(store, filling("c"));
  EXPECT_EQ(store.key_count(), 2U);
  EXPECT_THAT(why, ::testing::HasSubstr("start the server with more memory"));
}

TEST_F(SmallStore, RefusesASnapshotThatDoesNotFitAndAllOlderOnes) {
  EXPECT_EQ(restore_with({"a", "b", "c"}).error().code, Errc::invalid_config);
  EXPECT_THAT(why, ::testing::StartsWith("the snapshot needs more"));
  EXPECT_FALSE(restore_with({}));
}

TEST_F(SmallStore, CountsItsPresentDataDuringARestore) {
  ASSERT_TRUE(restore_with({"a"}));
  EXPECT_FALSE(restore_with({"b"}));
  EXPECT_THAT(why, ::testing::HasSubstr("together with the present data"));
}

}  // namespace
}  // namespace proa::kv
