// Snapshots in clusters of the real Raft, with WAL and snapshot directories on simulated disks. All
// invariants are checked after every event.

#include <gtest/gtest.h>

#include "proa/testing/sim/sim_file_system.hpp"
#include "tests/sim/oracle.hpp"

#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::sim {
namespace {

using namespace std::chrono_literals;
using testing::Crash;
using testing::CutMode;

constexpr std::size_t kBallast =
    600'000;  // several chunks, and more than the pipe of the receiver holds

struct Setting {
  std::uint64_t seed = 1;
  testing::Wire wire = testing::Wire::bytes;
  std::size_t founders = 3;
  bool late_checks = false;
};

/// Three servers that keep no entries before a snapshot, so a server that lags behind needs the
/// snapshot.
struct Trio {
  explicit Trio(Setting setting)
      : oracle([this](std::string what) { cluster.invariants().violated(std::move(what)); }),
        cluster(options_for(setting)) {
    cluster.bootstrap_and_start();
    run_until([this] { return cluster.leader().has_value(); });
  }

  testing::SimClusterOptions options_for(Setting setting) {
    testing::SimClusterOptions options;
    options.seed = setting.seed;
    options.wire = setting.wire;
    options.founders = setting.founders;
    options.late_checks = setting.late_checks;
    options.config.trailing_logs = 0;
    options.config.snapshot_threshold = 20;
    options.config.snapshot_interval = 100ms;
    options.config.heartbeat_timeout = options.config.election_timeout = 200ms;
    options.config.leader_lease_timeout = 100ms;
    options.runtime.inline_percent.fill(50);
    options.runtime.task_max.fill(100us);
    options.make_fsm = [this](std::size_t) {
      return std::make_shared<AppendFsm>(oracle, kBallast);
    };
    return options;
  }

  template <class Condition>
  void run_until(Condition reached) {
    const Instant limit = cluster.scheduler().now() + 60s;
    while (!reached() && cluster.scheduler().now() < limit && cluster.step()) {
    }
    ASSERT_TRUE(reached()) << "60 s have passed" << verdict() << describe_servers();
  }
  std::string describe_servers() const {
    std::string text;
    for (std::size_t server = 0; server < 3; ++server) {
      const testing::ServerShadow& shadow = cluster.invariants().shadow(server);
      text += "\n  " + shadow.id.value + (cluster.leader() == server ? " leads" : "") + ": log " +
              to_string(shadow.log.first()) + ".." + to_string(shadow.log.last()) + ", snapshot " +
              to_string(shadow.snapshot) + ", applied " + to_string(shadow.applied);
    }
    return text;
  }
  std::string verdict() const {
    return cluster.invariants().violation() ? ": " + *cluster.invariants().violation() : "";
  }

  /// Sends writes to `server`, which may be any role.
  void write(std::size_t server, int count) {
    for (int i = 0; i < count; ++i) {
      const AttemptId attempt = oracle.new_attempt();
      const std::uint64_t process = cluster.incarnation(server);
      cluster.raft(server)->apply(command_of(attempt, 100)).then([=, this](Result<Applied> result) {
        if (!cluster.runs(server, process)) return;  // a crashed process answers no client
        if (!result) return oracle.failed(attempt, result.error());
        const auto* answer = std::any_cast<Appended>(&result->response);
        oracle.acknowledged(attempt, result->index, answer == nullptr ? Appended{} : *answer);
      });
    }
  }
  /// Writes until the leader has compacted entries that `server` lacks.
  void leave_behind(std::size_t server) {
    const LogIndex last = cluster.invariants().shadow(server).log.last();
    run_until([&] {
      const auto leader = cluster.leader();
      if (!leader || *leader == server) return false;
      if (next(last) < cluster.invariants().shadow(*leader).log.first()) return true;
      write(*leader, 1);
      return !cluster.run_for(5ms);
    });
  }
  /// Inverts a bit in every snapshot of the server.
  void corrupt_snapshots(std::size_t server) {
    testing::SimDisk& disk = cluster.disk(server);
    testing::SimFileSystem files{std::shared_ptr<testing::SimDisk>{&disk, [](auto*) {}}};
    const auto snapshots = files.list("state/snapshots");
    ASSERT_TRUE(snapshots);
    for (const DirectoryEntry& snapshot : *snapshots)
      EXPECT_TRUE(disk.flip_bit("state/snapshots/" + snapshot.name + "/state.bin", 1000, 3));
  }
  template <class T>
  void wait_for(Future<T> future) {
    const auto done = std::make_shared<bool>(false);
    std::move(future).then([done](const Result<T>& result) {
      EXPECT_TRUE(result) << to_string(result.error());
      *done = true;
    });
    run_until([done] { return *done; });
  }
  std::size_t follower() const { return (*cluster.leader() + 1) % 3; }
  void isolate(std::size_t server) {
    for (std::size_t other = 0; other < 3; ++other) {
      if (other == server) continue;
      cluster.cut(server, other, CutMode::reset);
      cluster.cut(other, server, CutMode::reset);
    }
  }
  bool has_caught_up(std::size_t server) const {
    return cluster.invariants().shadow(server).applied >= oracle.last_applied() &&
           cluster.invariants().shadow(server).log.last() ==
               cluster.invariants().shadow(*cluster.leader()).log.last();
  }
  void wait_until_equal() {
    run_until([this] {
      if (!cluster.leader()) return false;
      for (std::size_t server = 0; server < 3; ++server)
        if (!has_caught_up(server)) return false;
      return true;
    });
    oracle.check_nothing_is_lost(oracle.last_applied());
    EXPECT_EQ(verdict(), "");
  }
  const testing::CheckCounters& counters() const { return cluster.invariants().counters(); }

  Oracle oracle;
  testing::SimCluster cluster;
};

struct Snapshots : ::testing::TestWithParam<Setting> {};

// Paper §7: a follower that needs compacted entries gets the leader's snapshot and continues after
// it.
TEST_P(Snapshots, BringAFollowerBackThatWasDownForTooLong) {
  Trio trio{GetParam()};
  const std::size_t late = trio.follower();
  trio.cluster.crash(late, Crash::power);
  trio.leave_behind(late);
  trio.cluster.start(late);
  trio.wait_until_equal();
  EXPECT_EQ(trio.counters().snapshots_installed, 1U);
  EXPECT_EQ(trio.counters().logs_restarted, 1U);
}

// Paper Figure 13: the uncommitted last entries of a deposed leader conflict with the snapshot,
// which replaces them.
TEST_P(Snapshots, ReplaceTheConflictingTailOfADeposedLeader) {
  Trio trio{GetParam()};
  const std::size_t deposed = *trio.cluster.leader();
  trio.write(deposed, 5);
  trio.run_until([&] { return trio.oracle.acknowledged_commands() == 5; });
  trio.wait_until_equal();
  trio.isolate(deposed);
  trio.write(deposed, 7);
  const LogIndex end = trio.cluster.invariants().shadow(deposed).log.last();
  trio.run_until([&] { return end < trio.cluster.invariants().shadow(deposed).log.last(); });
  trio.run_until([&] { return trio.cluster.leader() != deposed; });
  trio.leave_behind(deposed);
  trio.cluster.heal_links();
  trio.wait_until_equal();
  EXPECT_EQ(trio.counters().snapshots_installed, 1U);
  EXPECT_EQ(trio.counters().logs_restarted, 1U);
}

// Goal: a power cut at any moment of an installation loses nothing. Method: cut the power at the
// n-th change of the disk after the follower has started, for every n until the installation ends
// before that.
TEST_P(Snapshots, SurviveAPowerCutAtEveryStepOfAnInstallation) {
  std::uint64_t step = 0;
  for (bool has_crashed = true; has_crashed && !::testing::Test::HasFailure();) {
    SCOPED_TRACE("operation " + std::to_string(++step));
    Trio trio{{.seed = GetParam().seed + step, .wire = GetParam().wire}};
    const std::size_t late = trio.follower();
    trio.cluster.crash(late, Crash::power);
    trio.leave_behind(late);
    trio.cluster.run_for(1s);  // a request with the compacted entries may still wait for `late`
    const std::uint64_t before = trio.cluster.counters().crashes;
    trio.cluster.start_and_crash_after(late, step, Crash::power);
    trio.cluster.run_for(5s);
    has_crashed = trio.cluster.counters().crashes > before;
    trio.cluster.cancel_crash(late);
    trio.cluster.start(late);
    trio.wait_until_equal();
    EXPECT_GE(trio.counters().snapshots_installed + trio.counters().snapshots_restored_at_start,
              1U);
  }
  EXPECT_GT(step, 20U);
}

// No other snapshot is due, because there are no more writes.
TEST_P(Snapshots, AreTakenAnewWhenAFollowerNeedsOneAndNoneCanBeRead) {
  for (const bool late_checks : {false, true}) {
    Trio trio{{.seed = GetParam().seed, .wire = GetParam().wire, .late_checks = late_checks}};
    const std::size_t late = trio.follower();
    trio.cluster.crash(late, Crash::process);
    trio.leave_behind(late);
    trio.cluster.run_for(1s);
    trio.corrupt_snapshots(*trio.cluster.leader());
    trio.cluster.start(late);
    trio.wait_until_equal();
    EXPECT_EQ(trio.counters().snapshots_installed, 1U);
  }
}

// Goal: a follower recovers when the leader crashes in the middle of a snapshot transfer. Method:
// crash the leader at different moments of the transfer.
TEST_P(Snapshots, GoOnWithTheNextLeaderWhenTheSenderDies) {
  for (std::uint64_t moment = 0; moment < 20; ++moment) {
    SCOPED_TRACE("moment " + std::to_string(moment));
    Trio trio{{.seed = GetParam().seed + moment, .wire = GetParam().wire}};
    const std::size_t late = trio.follower();
    trio.cluster.crash(late, Crash::process);
    trio.leave_behind(late);
    trio.cluster.start(late);
    trio.cluster.run_for(Duration{200us} * static_cast<int>(moment * moment));
    const std::size_t sender = *trio.cluster.leader();
    trio.cluster.crash(sender, Crash::power);
    trio.run_until([&] { return trio.cluster.leader() && *trio.cluster.leader() != sender; });
    trio.cluster.start(sender);
    trio.wait_until_equal();
    if (::testing::Test::HasFailure()) return;
  }
}

INSTANTIATE_TEST_SUITE_P(OverStructsAndBytes, Snapshots,
                         ::testing::Values(Setting{.seed = 1, .wire = testing::Wire::structs},
                                           Setting{.seed = 2, .wire = testing::Wire::bytes}),
                         [](const auto& setting) {
                           return setting.param.wire == testing::Wire::bytes ? "Bytes" : "Structs";
                         });

// Goal: an interrupted forced recovery loses nothing when it is repeated. Method: interrupt it at
// its first change of the disk, its second, and so on until it ends before that.
TEST(ForcedRecovery, LosesNothingWhenItIsInterruptedAtAnyOperationAndDoneAgain) {
  std::uint64_t operation = 0;
  for (bool interrupted = true; interrupted && operation < 500;) {
    ++operation;
    for (const Crash kind : {Crash::process, Crash::power}) {
      Trio trio{{.seed = operation}};
      const std::size_t stays = *trio.cluster.leader();
      trio.write(stays, 30);
      trio.run_until([&] { return trio.oracle.acknowledged_commands() == 30; });
      for (std::size_t server = 0; server < 3; ++server)
        trio.cluster.crash(server, Crash::process);

      trio.cluster.recover(stays, testing::RecoveryCrash{.operations = operation, .kind = kind});
      interrupted = trio.cluster.counters().recoveries_crashed == 1;
      trio.cluster.start(stays);
      trio.run_until([&] { return trio.cluster.invariants().shadow(stays).leading; });
      trio.write(stays, 1);
      trio.run_until([&] { return trio.oracle.acknowledged_commands() == 31; });

      trio.oracle.check_nothing_is_lost(trio.oracle.last_applied());
      ASSERT_EQ(trio.verdict(), "") << "interrupted at operation " << operation;
    }
  }
  EXPECT_GT(operation, 5U);
}

/// s1 was founded alone, and only then took a snapshot. s2 leads now, and s1 was removed, wiped and
/// added again.
struct WipedFounder : Trio {
  explicit WipedFounder(std::uint64_t seed) : Trio{{.seed = seed, .founders = 1}} {
    write(0, 3);
    run_until([this] { return oracle.acknowledged_commands() == 3; });
    wait_for(cluster.raft(0)->snapshot());
    wait_for(cluster.raft(0)->add_voter(cluster.server(1), {}));
    wait_for(cluster.raft(0)->add_voter(cluster.server(2), {}));
    wait_for(cluster.raft(0)->leadership_transfer(cluster.server(1).id));
    run_until([this] { return cluster.leader() == 1U; });
    wait_for(cluster.raft(1)->remove_server(cluster.server(0).id, {}));
    run_until([this] {
      return !cluster.invariants().shadow(2).committed.is_member(cluster.server(0).id);
    });
    cluster.crash(0, Crash::power);
    cluster.wipe(0);
    wait_for(cluster.raft(1)->add_nonvoter(cluster.server(0), {}));
  }
};

// Goal: a server that gets a snapshot with an old configuration, in which it is the only voter,
// never leads with it, and knows its cluster as soon as it has data. Method: cut its power at its
// first change of the disk, its second, and so on, and start it while the others are down.
TEST(WipedServer, NeverLeadsAndKnowsItsClusterWhenASnapshotWasInterrupted) {
  std::uint64_t step = 0;
  for (bool has_crashed = true; has_crashed && !::testing::Test::HasFailure();) {
    SCOPED_TRACE("operation " + std::to_string(++step));
    WipedFounder trio{step};
    const std::uint64_t before = trio.cluster.counters().crashes;
    trio.cluster.start_and_crash_after(0, step, Crash::power);
    trio.cluster.run_for(2s);
    has_crashed = trio.cluster.counters().crashes > before;
    trio.cluster.cancel_crash(0);
    trio.cluster.crash(1, Crash::process);
    trio.cluster.crash(2, Crash::process);
    trio.cluster.start(0);
    trio.cluster.run_for(2s);
    EXPECT_FALSE(trio.cluster.invariants().shadow(0).leading);
    const bool has_data = trio.cluster.invariants().shadow(0).snapshot != LogPosition{};
    EXPECT_EQ(trio.cluster.raft(0)->status().cluster != ClusterId{}, has_data);
    trio.cluster.start(1);
    trio.cluster.start(2);
    trio.wait_until_equal();
  }
  EXPECT_GT(step, 20U);
}

}  // namespace
}  // namespace proa::sim
