// Goal: a server with damaged files gets its data from the others, and changes nothing where they
// cannot help. Method: servers on simulated disks, whose files are damaged between two starts.

#include "proa/driver/log/hard_state.hpp"
#include "proa/driver/tests/scripted_test.hpp"
#include "proa/node/detail/memory_servers_test.hpp"
#include "proa/store/storage.hpp"
#include "proa/testing/sim/sim_file_system.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct Repair : MemoryServers {
  static constexpr std::uint64_t kBlock = 4096;
  static constexpr std::uint64_t kSecondBatch = 3 * kBlock;

  Repair() { logger->is_enabled = true; }

  Storage storage_of(const std::string& name, std::uint64_t crash_after = 0) {
    if (last_runtime.contains(name)) last_runtime[name]->kill();  // its tasks may hold the lock
    auto& disk = disks[name];
    if (disk == nullptr) disk = std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
    const auto files = std::make_shared<testing::SimFileSystem>(disk);
    const WalOptions log{.segment_bytes = WalOptions::kSegmentBytesMin, .seed = 7};
    Storage storage = open_storage(files, "/data", {.log = log}).value();
    if (crash_after > 0) files->crash_after(crash_after);
    return storage;
  }
  Result<void> run(const std::string& name, std::uint64_t crash_after = 0) {
    Node& node = nodes[name];
    node.config.local_id = {name};
    node.config.logger = logger;
    node.config.trailing_logs = trailing_logs;
    node.fsm = std::make_shared<NotingFsm>();
    const Storage storage = storage_of(name, crash_after);
    stable[name] = storage.stable;
    PROA_TRY(node.raft,
             Raft::create(node.config, node.fsm, storage.logs, storage.stable, storage.snapshots,
                          std::make_shared<DirectTransport>(
                              network, new_runtime(), DirectTransportOptions{.address = {name}})));
    last_runtime[name] = runtimes.back();
    return {};
  }
  /// Leaves `xy` in a snapshot of each server, and `z` after it.
  void found_on_disks(const std::string& names) {
    for (const char letter : names) {
      const std::string name{letter};
      nodes[name].config.local_id = {name};
      {
        const Storage storage = storage_of(name);
        ASSERT_TRUE(bootstrap_cluster(nodes[name].config,
                                      {*storage.logs, *storage.stable, *storage.snapshots},
                                      voters(names)));
      }
      ASSERT_TRUE(run(name));
    }
    write("x");
    write("y");
    ASSERT_TRUE(all_hold("xy"));
    for (const auto& [name, node] : nodes)
      ASSERT_TRUE(await(node.raft->snapshot()));
    write("z");
    ASSERT_TRUE(all_hold("xyz"));
    hurt = other_than(wait_for_leader());
  }
  void crash(const std::string& name) {
    last_runtime[name]->kill();
    stop(name);
    disks[name]->lose_everything_unsynced();
  }
  HardState hard_state() { return driver::load_hard_state(*stable[hurt].lock()).value(); }
  std::vector<std::string> paths(const std::string& name, const std::string& end) {
    std::vector<std::string> found;
    disks[name]->for_each_file([&](const std::string& path, const testing::SimInode&) {
      if (path.ends_with(end)) found.push_back(path);
    });
    return found;
  }
  void damage(const std::string& end, std::uint64_t offset) {
    ASSERT_TRUE(disks[hurt]->flip_bit(paths(hurt, end).at(0), offset, 0));
  }
  void remove_folder(const std::string& name, const std::string& folder) {
    testing::SimFileSystem other{disks[name]};
    const auto entries = other.list(folder).value();
    for (const DirectoryEntry& entry : entries) {
      const std::string path = folder + "/" + entry.name;
      entry.is_directory ? remove_folder(name, path) : (void)other.remove(path);
    }
    ASSERT_TRUE(other.remove(folder));
  }
  /// The server has no floor in the end, and starts once more.
  void expect_repair() {
    const Result<void> started = run(hurt);
    ASSERT_TRUE(started) << to_string(started.error());
    run_for(10s);  // a floor without an index causes an election
    write("!");
    EXPECT_TRUE(all_hold("xyz!"));
    EXPECT_TRUE(run_until([&] { return !hard_state().repair_floor; }));
    EXPECT_TRUE(std::ranges::any_of(
        logger->lines, [](const std::string& line) { return line.contains("repairs itself"); }));
    stop(hurt);
    ASSERT_TRUE(run(hurt));
    EXPECT_TRUE(all_hold("xyz!"));
  }
  void expect_refusal() {
    const std::vector<std::string> before = paths(hurt, "");
    const Result<void> started = run(hurt);
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().code, Errc::corrupt);
    EXPECT_EQ(paths(hurt, ""), before);
  }

  std::shared_ptr<driver::RecordingLogger> logger = std::make_shared<driver::RecordingLogger>();
  std::map<std::string, std::shared_ptr<testing::SimDisk>> disks;
  std::map<std::string, std::weak_ptr<StableStore>> stable;
  std::map<std::string, std::shared_ptr<testing::SimRuntime>> last_runtime;
  std::uint64_t trailing_logs = 0;
  std::string hurt;
};

TEST_F(Repair, SetsADamagedLogAsideAndKeepsTermAndCluster) {
  found_on_disks("abc");
  const HardState before = hard_state();
  const LogPosition end = nodes[hurt].raft->status().last_log;
  stop(hurt);
  damage(".wal", kSecondBatch + 90);
  ASSERT_TRUE(run(hurt));
  HardState expected = before;
  expected.repair_floor = end;
  EXPECT_EQ(hard_state(), expected);
  EXPECT_EQ(nodes[hurt].fsm->text(), "xy");
  EXPECT_EQ(paths(hurt, ".wal.damaged").size(), 1U);
  stop(hurt);
  const auto stored =
      inspect_storage(std::make_shared<testing::SimFileSystem>(disks[hurt]), "/data");
  ASSERT_TRUE(stored) << to_string(stored.error());
  EXPECT_TRUE(stored->is_under_repair);
  expect_repair();
}

TEST_F(Repair, KnowsNoEndAfterACrash) {
  found_on_disks("abc");
  const Term term = hard_state().term;
  crash(hurt);
  damage(".wal", kSecondBatch + 90);
  ASSERT_TRUE(run(hurt));
  EXPECT_EQ(hard_state().repair_floor, (LogPosition{term, kIndexUnknown}));
  crash(hurt);
  expect_repair();
}

TEST_F(Repair, ReplacesLogAndSnapshotsThatAreGone) {
  found_on_disks("abc");
  const ClusterId cluster = hard_state().cluster;
  stop(hurt);
  remove_folder(hurt, "/data/log");
  remove_folder(hurt, "/data/snapshots");
  ASSERT_TRUE(run(hurt));
  EXPECT_EQ(hard_state().cluster, cluster);
  stop(hurt);
  expect_repair();
}

TEST_F(Repair, ReplacesADamagedSnapshotThatTheLogNeeds) {
  found_on_disks("abc");
  crash(hurt);
  damage("state.bin", 0);
  expect_repair();
  EXPECT_EQ(paths(hurt, "damaged/state.bin").size(), 1U);
}

// A start does not read the entries of a full segment, unless it applies them.
// Such a server has not written to its log yet, so only that snapshot names the other voters.
TEST_F(Repair, ReplacesTheDamagedFirstSnapshotOfANewServer) {
  found_on_disks("abc");
  crash(hurt);
  {
    const Storage storage = storage_of(hurt);
    ASSERT_TRUE(storage.stable->open());
    ASSERT_TRUE(storage.stable->set(std::array{KeyValue{.key = driver::kOtherVoterKey},
                                               KeyValue{.key = driver::kLogBegunKey}}));
  }
  remove_folder(hurt, "/data/log");
  damage("state.bin", 0);
  expect_repair();
}

TEST_F(Repair, GoesOnWhenAStartCannotApplyDamagedEntries) {
  found_on_disks("abc");
  std::string text = "xyz";
  for (; text.size() < 30; text += 'z')
    write("z");
  ASSERT_TRUE(all_hold(text));
  run_for(1s);
  stop(hurt);
  damage(".wal", kSecondBatch + 10 * kBlock + 90);
  nodes[hurt].config.restore_committed_logs = true;
  ASSERT_TRUE(run(hurt));
  EXPECT_LT(nodes[hurt].fsm->text().size(), 15U);
  EXPECT_TRUE(all_hold(text));
  EXPECT_TRUE(paths(hurt, ".wal.damaged").empty());
}

TEST_F(Repair, NeedsNoOtherServerIfTheLogBeginsAtOne) {
  trailing_logs = 100;
  found_on_disks("a");
  stop(hurt);
  damage("state.bin", 0);
  expect_repair();
  EXPECT_TRUE(paths(hurt, ".wal.damaged").empty());
}

TEST_F(Repair, ChangesNothingOnTheOnlyVoter) {
  found_on_disks("a");
  stop(hurt);
  for (const auto& [end, offset] : {std::pair{".wal", kSecondBatch + 90}, {"state.bin", 0}}) {
    damage(end, offset);
    expect_refusal();
    damage(end, offset);  // undoes it
  }
  ASSERT_TRUE(run(hurt));
  EXPECT_TRUE(all_hold("xyz"));
}

TEST_F(Repair, ChangesNothingOnTheVoterThatIsLeft) {
  found_on_disks("ab");
  const std::string removed = std::exchange(hurt, wait_for_leader());
  ASSERT_TRUE(await(nodes[hurt].raft->remove_server({removed}, {})));
  stop(hurt);
  damage(".wal", kSecondBatch + 90);
  expect_refusal();
}

TEST_F(Repair, ChangesNothingIfTheStateMachineRefusesAnIntactSnapshot) {
  found_on_disks("abc");
  write("!");
  ASSERT_TRUE(all_hold("xyz!"));
  nodes[hurt].fsm->state.text = "corrupt";
  ASSERT_TRUE(await(nodes[hurt].raft->snapshot()));
  run_for(1s);
  stop(hurt);
  expect_refusal();
}

TEST_F(Repair, SurvivesAPowerCutAtEachStep) {
  found_on_disks("abc");
  const LogPosition end = nodes[hurt].raft->status().last_log;
  stop(hurt);
  damage(".wal", kSecondBatch + 90);
  damage("state.bin", 0);
  const std::shared_ptr<testing::SimDisk> damaged = disks[hurt];
  std::uint64_t step = 1;
  for (; disks[hurt] = damaged->clone(step), !run(hurt, step); ++step) {
    disks[hurt]->cut_power();
    const Result<void> started = run(hurt);
    ASSERT_TRUE(started) << step << ": " << to_string(started.error());
    EXPECT_LE(end, hard_state().repair_floor) << step;
    EXPECT_EQ(paths(hurt, ".wal.damaged").size(), 1U) << step;
    crash(hurt);
  }
  EXPECT_GT(step, 20U);
}

TEST_F(Repair, MakesTheFolderOfTheSnapshotsAgainOnLeaderAndFollower) {
  found_on_disks("abc");
  const std::string leader = wait_for_leader();
  stop(hurt);
  write("!");
  ASSERT_TRUE(await(nodes[leader].raft->snapshot()));
  run_for(1s);
  ASSERT_TRUE(run(hurt));
  remove_folder(leader, "/data/snapshots");
  remove_folder(hurt, "/data/snapshots");
  EXPECT_TRUE(all_hold("xyz!"));
  EXPECT_EQ(wait_for_leader(), leader);
}

}  // namespace
}  // namespace proa
