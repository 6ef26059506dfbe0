#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kv/keys/prefetcher.hpp"
#include "kv/test_entries.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

/// Every tenth key has the same hash.
std::string draw_old_key(Random& random) {
  const std::uint64_t number = random.below(8000);
  if (number == 1) return "";
  const std::string key = std::string(number % 40, 'k') + std::to_string(number);
  return number % 10 == 0 ? with_common_hash(key) : key;
}

/// Many keys get the same deadline, so that an entry removes only some of them.
SharedBytes draw_old_entry(Random& random) {
  using enum level1::Kind;
  using level1::flag::kAfter;
  const std::string key = draw_old_key(random);
  const std::string other = draw_old_key(random);
  const auto after = static_cast<std::int64_t>(1000 * random.below(4));
  const auto cursor = static_cast<std::int64_t>(random.below(level1::kScanEnd));
  if (random.below(500) == 0) return SharedBytes::copy_of("\x01");  // damaged
  const std::vector<level1::Step> writes = {{set, level1::flag::kReplyOldValue, {key}, {other}},
                                            {set, kAfter, {key}, {other}, {after}},
                                            {set_deadline, kAfter, {key}, {}, {after}},
                                            {set_many, 0, {key, other}, {key, key}},
                                            {remove, 0, {key, other}},
                                            {rename, level1::flag::kReplace, {key, other}}};
  const std::uint64_t drawn = random.below(writes.size() + 1);
  if (drawn < writes.size()) return level1::encode_command({.steps = {writes[drawn]}});
  return level1::encode_command(
      {.is_transaction = true,
       .steps = {{append, 0, {key}, {key}}, {scan, 0, {}, {}, {cursor, 20}}, {random_key}}});
}

/// The text for a damaged entry may change, but the checksum has that of the released server.
SharedBytes released_form_of(const std::any& response) {
  const auto& reply = std::any_cast<const level1::Reply&>(response);
  const auto* const refusal = std::get_if<level1::Refusal>(&reply);
  if (refusal == nullptr || !refusal->text.contains("decoded")) return encode_reply(reply);
  return encode_reply(
      level1::Refusal{"ERR the command cannot be decoded: a number ends early at byte 1 of 1; the "
                      "data is damaged"});
}

/// Of all replies, and of the snapshots that are written meanwhile.
std::uint32_t checksum_of_run(std::size_t batch_entries, bool restores) {
  Random random{1};
  Store store;
  Store follower;
  KeptResponses no_replies{false};
  std::uint32_t checksum = 0;
  for (std::uint64_t index = 0; index < 30'000;) {
    std::vector<SharedBytes> commands(batch_entries);
    std::vector<Committed> batch;
    for (SharedBytes& command : commands) {
      command = draw_old_entry(random);
      const WallTime time{.unix_seconds = static_cast<std::int64_t>(++index / 2999 + 1)};
      batch.push_back({.index = {index}, .term = {1}, .appended_at = time, .command = command});
    }
    KeptResponses replies;
    store.apply(batch, replies);
    follower.apply(batch, no_replies);
    for (const std::any& reply : replies.all)
      checksum = crc32c(released_form_of(reply), checksum);
    if (index % 3000 != 0) continue;
    const std::string snapshot = snapshot_of(store);
    checksum = crc32c(view_of(snapshot), checksum);
    EXPECT_TRUE(snapshot_of(follower) == snapshot) << "at index " << index;
    EXPECT_TRUE(!restores || restore_from(store, snapshot));
  }
  return checksum;
}

// Servers of several releases apply one log, each in batches of its own.
TEST(ManyKeys, GiveTheRepliesAndSnapshotsOfAReleasedServer) {
  constexpr std::uint32_t kOfCommit152b897 = 3227987590U;
  EXPECT_EQ(checksum_of_run(1, false), kOfCommit152b897);
  EXPECT_EQ(checksum_of_run(100, true), kOfCommit152b897);
}

TEST(ManyKeys, OfOneBatchAreAllExecutedWhileTheTableGrowsAndShrinks) {
  constexpr std::uint64_t kKeys = 3 * Prefetcher::kTableKeysMin + 1;
  std::vector<Words> commands;
  Words remove = {"DEL"};
  for (std::uint64_t key = 0; key < 2 * kKeys; ++key) {
    remove.push_back(std::to_string(key % kKeys));
    commands.push_back({"INCR", remove.back()});
  }
  commands.push_back(remove);
  TestStore db;
  const Replies replies = db.run(commands);
  EXPECT_EQ(shown(replies.text_of(2 * kKeys - 1)), "2");
  EXPECT_EQ(shown(replies.text_of(2 * kKeys)), std::to_string(kKeys));
}

}  // namespace
}  // namespace proa::kv
