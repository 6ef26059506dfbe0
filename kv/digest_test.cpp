#include <gtest/gtest.h>

#include "kv/level1/test_support.hpp"

namespace proa::kv {
namespace {

void set_key(Store& store, std::string_view key, std::string_view text) {
  apply(store, SetCommand{.key = SharedBytes::copy_of(key), .value = SharedBytes::copy_of(text)});
}

std::uint64_t digest_with(const std::vector<std::pair<std::string_view, std::string_view>>& keys) {
  Store store;
  for (const auto& [key, text] : keys)
    set_key(store, key, text);
  return store.digest()().value();
}

TEST(StoreDigest, DependsOnKeysAndValuesButNotOnTheirOrder) {
  const std::uint64_t digest = digest_with({{"a", "1"}, {"b", "2"}});
  EXPECT_EQ(digest, 4765659491675260347U) << "released servers compare this number";
  EXPECT_EQ(digest_with({{"b", "0"}, {"b", "2"}, {"a", "1"}}), digest);
  EXPECT_NE(digest_with({{"a", "2"}, {"b", "1"}}), digest);
  EXPECT_NE(digest_with({{"a1", ""}, {"b", "2"}}), digest);
  EXPECT_NE(digest_with({{"a", "1"}}), digest);
}

TEST(StoreDigest, IsOfTheMomentOfTheCallAndSurvivesASnapshot) {
  Store store;
  set_key(store, "a", "1");
  const std::string snapshot = snapshot_of(store);
  Fsm::DigestTask task = store.digest();
  set_key(store, "a", "2");
  Store restored;
  StringSource source{snapshot};
  ASSERT_TRUE(restored.restore(source));
  EXPECT_EQ(task().value(), restored.digest()().value());
}

}  // namespace
}  // namespace proa::kv
