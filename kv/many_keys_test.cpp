#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kv/level1/test_support.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

/// Every tenth key has the same hash.
std::string draw_key(Random& random) {
  const std::uint64_t number = random.below(8000);
  if (number == 1) return "";
  const std::string key = std::string(number % 40, 'k') + std::to_string(number);
  return number % 10 == 0 ? with_common_hash(key) : key;
}

/// Many keys get the same deadline, so that an entry removes only some of them.
SharedBytes draw_command(Random& random) {
  const std::string one = draw_key(random);
  const std::string other = draw_key(random);
  const ByteView key = view_of(one);
  const Expiry expiry{ExpiryKind::after, static_cast<std::int64_t>(1000 * random.below(4))};
  const auto cursor = static_cast<std::int64_t>(random.below(kScanEnd));
  const std::vector<Command> commands = {
      SetCommand{.key = key, .value = view_of(other), .reply_old_value = true},
      SetCommand{.key = key, .value = view_of(other), .expiry = expiry},
      SetDeadlineCommand{.key = key, .expiry = expiry},
      SetManyCommand{.pairs = {{key, key}, {view_of(other), key}}},
      DeleteCommand{.keys = {key, view_of(other)}},
      RenameCommand{.from = key, .to = view_of(other)},
      TransactionCommand{.steps = {AppendCommand{.key = key, .value = key},
                                   QueryStep{.kind = QueryKind::scan, .numbers = {cursor, 20}},
                                   QueryStep{.kind = QueryKind::random_key}}}};
  if (random.below(500) == 0) return SharedBytes::copy_of("\x01");  // damaged
  return encode_command(commands[random.below(commands.size())]);
}

/// Of all replies, and of the snapshots that are written meanwhile.
std::uint32_t checksum_of_run(std::size_t batch_entries, bool restores) {
  Random random{1};
  Store store;
  Store follower;
  NoneWanted no_replies;
  std::uint32_t checksum = 0;
  for (std::uint64_t index = 0; index < 30'000;) {
    std::vector<SharedBytes> commands(batch_entries);
    std::vector<Committed> batch;
    for (SharedBytes& command : commands) {
      command = draw_command(random);
      const WallTime time{.unix_seconds = static_cast<std::int64_t>(++index / 2999 + 1)};
      batch.push_back({.index = {index}, .term = {1}, .appended_at = time, .command = command});
    }
    AllWanted replies{batch.size()};
    store.apply(batch, replies);
    follower.apply(batch, no_replies);
    for (const std::any& reply : replies.responses)
      checksum = crc32c(encode_reply(std::any_cast<const Reply&>(reply)), checksum);
    if (index % 3000 != 0) continue;
    const std::string snapshot = snapshot_of(store);
    checksum = crc32c(view_of(snapshot), checksum);
    EXPECT_TRUE(snapshot_of(follower) == snapshot) << "at index " << index;
    if (!restores) continue;
    StringSource source{snapshot};
    EXPECT_TRUE(store.restore(source));
  }
  return checksum;
}

// Servers of several releases apply one log, each in batches of its own.
TEST(ManyKeys, GiveTheRepliesAndSnapshotsOfAReleasedServer) {
  constexpr std::uint32_t kOfCommit152b897 = 3227987590U;
  EXPECT_EQ(checksum_of_run(1, false), kOfCommit152b897);
  EXPECT_EQ(checksum_of_run(100, true), kOfCommit152b897);
}

TEST(ManyKeys, OfOneRequestAreAllExecutedWhileTheTableGrowsAndShrinks) {
  constexpr std::int64_t kKeys = 3 * Prefetcher::kTableKeysMin + 1;
  std::vector<std::string> keys(kKeys);
  SetManyCommand set;
  TransactionCommand append;
  DeleteCommand remove;
  Values doubled;
  for (std::string& key : keys) {
    key = std::to_string(doubled.size());
    set.pairs.emplace_back(view_of(key), view_of(key));
    append.steps.emplace_back(AppendCommand{.key = view_of(key), .value = view_of(key)});
    remove.keys.push_back(view_of(key));
    doubled.emplace_back(SharedBytes::copy_of(key + key));
  }
  Store store;
  apply(store, set);
  apply(store, append);
  EXPECT_EQ(ask(store, QueryKind::exists, keys), Reply{kKeys});
  EXPECT_EQ(ask(store, QueryKind::values, keys), Reply{doubled});
  EXPECT_EQ(apply(store, remove), Reply{kKeys});
}

}  // namespace
}  // namespace proa::kv
