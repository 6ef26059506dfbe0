// Goal: a server whose files are gone acknowledges no write and gives no vote, and still reads.

#include "proa/node/detail/memory_servers_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct MovableStable final : StableStore {
  Result<void> open() override { return inner.open(); }
  Result<std::optional<SharedBytes>> get(std::string_view key) const override {
    return inner.get(key);
  }
  Result<void> set(std::span<const KeyValue> values) override { return inner.set(values); }
  std::optional<bool> is_in_place() const override { return !is_moved; }
  MemoryStableStore inner;
  bool is_moved = false;
};

struct LostData : MemoryServers {
  void found_movable(const std::string& names) {
    for (const char letter : names) {
      const std::string name{letter};
      Node& node = nodes[name];
      const auto stable = stables[name] = std::make_shared<MovableStable>();
      node.config.local_id = {name};
      node.fsm = std::make_shared<NotingFsm>();
      ASSERT_TRUE(
          bootstrap_cluster(node.config, {*node.logs, *stable, *node.snapshots}, voters(names)));
      node.raft =
          *Raft::create(node.config, node.fsm, node.logs, stable, node.snapshots,
                        std::make_shared<DirectTransport>(
                            network, new_runtime(), DirectTransportOptions{.address = {name}}));
    }
    write("x");
    ASSERT_TRUE(all_hold("x"));
  }
  void set_moved(const std::string& name, bool is_moved) {
    stables[name]->is_moved = is_moved;
    run_for(1s);
  }
  void expect_only_reads(const std::string& name) {
    Raft& raft = *nodes[name].raft;
    const auto refused = await(raft.apply(SharedBytes::copy_of("lost")));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().outcome, Outcome::not_executed);
    EXPECT_TRUE(await(raft.read_index()));
    EXPECT_TRUE(await(raft.barrier()));
    EXPECT_TRUE(await(raft.snapshot()));
  }

  std::map<std::string, std::shared_ptr<MovableStable>> stables;
};

TEST_F(LostData, OnTheOnlyServerRefusesCommandsUntilTheFilesAreBack) {
  found_movable("a");
  ASSERT_TRUE(await(nodes["a"].raft->snapshot()));
  set_moved("a", true);
  expect_only_reads("a");
  set_moved("a", false);
  write("y");
  EXPECT_TRUE(all_hold("xy"));
}

TEST_F(LostData, OnAllServersLeavesALeaderForReads) {
  found_movable("abc");
  const std::string leader = wait_for_leader();
  for (const auto& [name, stable] : stables)
    stable->is_moved = true;
  run_for(1s);
  for (int step = 0; step < 30; ++step) {
    expect_only_reads(leader);
    run_for(400ms);
  }
}

TEST_F(LostData, MakesALeaderHandOver) {
  found_movable("abc");
  const std::string first = wait_for_leader();
  set_moved(first, true);
  run_for(5s);
  EXPECT_NE(wait_for_leader(), first);
  write("y");
}

// The follower would refuse the new configuration, which could then never be committed.
TEST_F(LostData, OnAFollowerPreventsTheRemovalOfTheOtherOne) {
  found_movable("abc");
  const std::string leader = wait_for_leader();
  const std::string other = other_than(leader);
  for (const std::string name : {"a", "b", "c"})
    if (name != leader && name != other) set_moved(name, true);
  const auto removed = await(nodes[leader].raft->remove_server({other}, {}));
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().outcome, Outcome::not_executed);
  write("y");
}

TEST_F(LostData, KeepsAFollowerOutOfCommitsAndElections) {
  found_movable("abc");
  const std::string leader = wait_for_leader();
  const std::string lost = other_than(leader);
  set_moved(lost, true);
  for (const std::string name : {"a", "b", "c"})
    if (name != leader && name != lost) stop(name);
  EXPECT_FALSE(await(nodes[leader].raft->apply(SharedBytes::copy_of("y"))));
  const Term term = nodes[leader].raft->status().term;
  run_for(30s);
  EXPECT_EQ(nodes[leader].raft->status().term, term);
  EXPECT_EQ(nodes[lost].raft->status().term, term);
}

}  // namespace
}  // namespace proa
