#include <gtest/gtest.h>

#include "kv/test_entries.hpp"
#include "tests/kv/random_commands.hpp"

// Goal: a command has the same effect on each server, and none on an open snapshot. Method: a
// follower makes no replies, shares all its data with a snapshot, and often begins with that of the
// leader. After each random command its snapshot must have the bytes of the leader's.

namespace proa::kv {
namespace {

struct LeaderAndFollower {
  TestStore leader;
  Store follower;

  void apply_on_both(const Words& words) {
    const SharedBytes batch = leader.batch_of({words});
    if (Batch decoded; !decoded.decode(batch)) return;
    const std::string before = snapshot_of(follower);
    const auto open = follower.snapshot();
    leader.as_entry(batch);
    KeptResponses none{false};
    const Committed entry{
        .index = leader.index, .appended_at = wall_time(leader.now), .command = batch};
    follower.apply({&entry, 1}, none);
    ASSERT_TRUE(snapshot_of(follower) == snapshot_of(leader.store));
    StringSink sink;
    ASSERT_TRUE((*open)->write_to(sink));
    ASSERT_TRUE(sink.written == before);
  }
};

void run_on_two_servers(Group group, std::uint64_t seed) {
  Random random{seed};
  LeaderAndFollower both;
  RandomCommands commands{seed, both.leader.now};
  for (int entry = 0; entry < 700 && !::testing::Test::HasFailure(); ++entry) {
    Words words = entry == 600 ? commands.filling(group) : commands.next(group);
    if (words.empty()) continue;
    if (words.size() > 2 && random.percent(3))
      words[random.between(1, words.size() - 1)].assign(kKeyBytesMax + 1, 'k');
    SCOPED_TRACE("seed " + std::to_string(seed) + ": " + words.front());
    both.leader.pass(random.percent(2) ? 3'000'000 : 700);
    if (entry % 10 == 0) {
      ASSERT_TRUE(restore_from(both.follower, snapshot_of(both.leader.store)));
    }
    both.apply_on_both(words);
  }
}

TEST(AllCommands, HaveTheSameEffectOnEachServer) {
  for (std::uint64_t group = 0; group <= std::to_underlying(Group::geo); ++group)
    run_on_two_servers(static_cast<Group>(group), group);
}

}  // namespace
}  // namespace proa::kv
