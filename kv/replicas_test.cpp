// Goal: servers agree, whether they want replies, have open snapshots, or began with a snapshot.
// Method: apply random entries to such stores, and compare their snapshots, which hold the expired
// and the deleted keys too.

#include <gtest/gtest.h>

#include <ranges>
#include <string>

#include "kv/test_entries.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

/// ? is a key, and # a small number.
constexpr std::string_view kReplicaLines =
    "SET ? #,SET ? v PX #0,INCR ?,APPEND ? #,SETRANGE ? #000 x,PEXPIRE ? #0,PERSIST ?,DEL ? ?,"
    "RENAME ? ?,COPY ? ? REPLACE,MOVE ? 1,RPUSH ? # #,LMOVE ? ? LEFT RIGHT,LTRIM ? # 2,"
    "SADD ? # #,SPOP ?,SUNIONSTORE ? ? ?,ZADD ? # #,ZPOPMIN ? #,HSET ? # v,HDEL ? #,"
    "HSETEX ? PX #0 FIELDS 2 # a # b,HPEXPIRE ? #0 FIELDS 1 #,XADD ? MAXLEN # * f v,GET ?,"
    "RANDOMKEY,SET ? v PX 50,SET ? w PX 50,HSETEX ? PX 50 FIELDS 1 # v";

Words draw_replica_command(Random& random) {
  static const auto kLines = std::ranges::to<Words>(std::views::split(kReplicaLines, ','));
  if (random.below(400) == 0) return words_of(random.percent(20) ? "FLUSHDB" : "SWAPDB 0 1");
  Words words = words_of(kLines[random.below(kLines.size())]);
  for (std::string& word : words) {
    if (word.front() == '#') word.front() = static_cast<char>('1' + random.below(4));
    if (word != "?") continue;
    const std::uint64_t key = random.below(random.percent(50) ? 6 : 300);
    word = key % 2 == 0 ? with_common_hash(std::to_string(key)) : std::to_string(key);
  }
  return words;
}

void apply_without_reply(Store& store, const Committed& entry) {
  KeptResponses none{false};
  store.apply({&entry, 1}, none);
}

TEST(Replicas, HaveTheSameSnapshotsAlsoAfterARestore) {
  Random random{1};
  TestStore leader;
  Store follower;
  for (int round = 0; round < 60; ++round) {
    const std::string start = snapshot_of(leader.store);
    ASSERT_TRUE(restore_from(follower, start));
    const auto open = round % 2 == 0 ? leader.store.snapshot() : follower.snapshot();
    for (int entry = 0; entry < 20; ++entry) {
      std::vector<Words> commands(random.below(random.percent(10) ? 150 : 3));
      for (Words& words : commands)
        words = draw_replica_command(random);
      leader.context.database = random.percent(20) ? 1 : 0;
      leader.pass(random.percent(20) ? 25 : 0);
      const SharedBytes batch = leader.batch_of(commands);
      ASSERT_EQ(leader.as_entry(batch).all.size(), commands.size());
      apply_without_reply(
          follower,
          {.index = leader.index, .appended_at = wall_time(leader.now), .command = batch});
    }
    ASSERT_TRUE(snapshot_of(follower) == snapshot_of(leader.store)) << "round " << round;
    StringSink sink;
    ASSERT_TRUE((*open)->write_to(sink));
    ASSERT_TRUE(sink.written == start) << "round " << round;
  }
  EXPECT_GT(leader.store.figures().expired_fields, 0U);
  for (const int database : {0, 1}) {
    leader.context.database = static_cast<std::uint8_t>(database);
    for (int key = 0; key < 300; ++key)
      leader({"DEL", std::to_string(key), with_common_hash(std::to_string(key))});
  }
  EXPECT_EQ(leader.store.bytes(), 0U);
}

}  // namespace
}  // namespace proa::kv
