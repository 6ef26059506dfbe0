#include "kv/keys/deleted_keys.hpp"

#include <gtest/gtest.h>

#include <map>

#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

TEST(DeletedKeys, TellWhenADeletedKeyWasLastChanged) {
  DeletedKeys deleted;
  deleted.add({.hash = 7, .modified = LogIndex{2}});
  EXPECT_EQ(deleted.modified(7), LogIndex{});  // it does not remember yet
  deleted.forget(LogIndex{3});
  EXPECT_EQ(deleted.modified(7), LogIndex{3});
  deleted.add({.hash = 7, .modified = LogIndex{5}});
  deleted.add({.hash = 7 + 1024, .modified = LogIndex{8}});
  EXPECT_EQ(deleted.modified(7), LogIndex{5});
  EXPECT_EQ(deleted.modified(9), LogIndex{3});
  deleted.forget(LogIndex{8});
  EXPECT_EQ(deleted.modified(7), LogIndex{8});
}

TEST(DeletedKeys, HaveNoFalseChangeBelowTheirLimit) {
  DeletedKeys deleted;
  deleted.forget({});
  for (std::uint32_t hash = 0; hash < 16 * 1024; ++hash)
    deleted.add({.hash = hash, .modified = LogIndex{hash + 1}});
  EXPECT_EQ(deleted.forgotten(), LogIndex{});
  deleted.add({.hash = 16 * 1024, .modified = LogIndex{20'000}});
  EXPECT_EQ(deleted.forgotten(), LogIndex{1});
  EXPECT_EQ(deleted.modified(0), LogIndex{1});
  EXPECT_EQ(deleted.modified(1), LogIndex{2});
}

// Keys that share a set are deleted in any order of their changes.
TEST(DeletedKeys, NeverAnswerTooEarlyAndCanBeCopiedOneByOne) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Random random{seed};
    DeletedKeys deleted;
    deleted.forget({});
    std::map<std::uint32_t, LogIndex> changes;
    for (std::uint64_t index = 100; index < 400; ++index) {
      const auto hash = static_cast<std::uint32_t>(random.below(40) * 1024);
      const LogIndex modified = std::max(changes[hash], LogIndex{index - random.below(100)});
      changes[hash] = modified;
      deleted.add({.hash = hash, .modified = modified});
      for (const auto& [key, last] : changes)
        ASSERT_GE(deleted.modified(key), last) << "seed " << seed << ", key " << key;
    }
    DeletedKeys copy;
    copy.forget(deleted.forgotten());
    for (const DeletedKeys::Key& key : deleted.keys()) {
      if (key.modified > LogIndex{}) copy.add(key);
    }
    ASSERT_EQ(copy.forgotten(), deleted.forgotten());
    for (const auto& [key, last] : changes)
      ASSERT_EQ(copy.modified(key), deleted.modified(key)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace proa::kv
