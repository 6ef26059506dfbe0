#include <gtest/gtest.h>

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/random.hpp"
#include "proa/node/bootstrap.hpp"
#include "proa/node/detail/memory_servers_test.hpp"
#include "proa/node/raft.hpp"
#include "proa/node/recover.hpp"
#include "proa/store/file_snapshot_store.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"
#include "proa/testing/sim/sim_file_system.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/transport/direct_transport.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct TextSource final : ByteSource {
  explicit TextSource(std::string text) : text_(std::move(text)) {}
  Result<std::size_t> read(std::span<std::byte> buffer) override {
    const std::size_t count = std::min(buffer.size(), text_.size());
    std::memcpy(buffer.data(), text_.data(), count);
    text_.erase(0, count);
    return count;
  }
  std::string text_;
};

/// In memory; once asked to, it stores a snapshot and cannot say that it has.
class UnsureSnapshots final : public SnapshotStore {
 public:
  Result<void> open() override { return inner_.open(); }
  Result<std::unique_ptr<SnapshotSink>> create(const SnapshotMeta& meta) override {
    PROA_TRY(auto sink, inner_.create(meta));
    if (!is_unsure) return sink;
    return std::unique_ptr<SnapshotSink>{std::make_unique<Sink>(std::move(sink))};
  }
  Result<std::vector<SnapshotMeta>> list() const override { return inner_.list(); }
  Result<OpenSnapshot> open(const std::string& id) const override { return inner_.open(id); }

  bool is_unsure = false;

 private:
  struct Sink final : SnapshotSink {
    explicit Sink(std::unique_ptr<SnapshotSink> to) : inner(std::move(to)) {}
    Result<void> write(ByteView bytes) override { return inner->write(bytes); }
    Result<void> close() override {
      PROA_TRY(inner->close());
      return fail(Errc::io_error, "the directory cannot be synced");
    }
    Result<void> cancel() override { return inner->cancel(); }
    const std::string& id() const override { return inner->id(); }
    std::unique_ptr<SnapshotSink> inner;
  };
  MemorySnapshotStore inner_{2};
};

/// Three servers in memory.
struct Restoring : ::testing::TestWithParam<std::uint64_t> {
  struct Machine {
    MemoryLogStore* logs = nullptr;
    std::shared_ptr<UnsureSnapshots> snapshots = std::make_shared<UnsureSnapshots>();
    std::shared_ptr<testing::SimRuntime> runtime;
    std::shared_ptr<TextFsm> fsm = std::make_shared<TextFsm>();
    std::unique_ptr<Raft> raft;
  };

  ~Restoring() override {
    for (Machine& machine : machines) {
      machine.raft.reset();
      if (machine.runtime != nullptr) machine.runtime->kill();
    }
  }

  /// `backlog`: the state machine takes its time, and its entries from the log.
  void found(bool backlog = false) {
    slow = backlog;
    Configuration configuration;
    for (const char* name : {"a", "b", "c"})
      configuration.servers.push_back({.id = {name}, .address = {name}});
    for (std::size_t i = 0; i < machines.size(); ++i)
      start(machines[i], configuration, configuration.servers[i].address);
    run_until([this] { return leader() != nullptr; });
  }

  void start(Machine& machine, const Configuration& configuration, const ServerAddress& address) {
    testing::SimRuntimeOptions options;
    options.inline_percent.fill(GetParam());
    options.task_max.fill(200us);
    if (slow) {
      options.inline_percent[static_cast<std::size_t>(Lane::fsm)] = 0;
      options.task_max[static_cast<std::size_t>(Lane::fsm)] = 5ms;
      options.dispatch_max = 20ms;
    }
    machine.runtime = std::make_shared<testing::SimRuntime>(scheduler, options, ++seeds);
    const auto transport = std::make_shared<DirectTransport>(
        network, machine.runtime, DirectTransportOptions{.address = address});
    const auto logs = std::make_shared<MemoryLogStore>();
    const auto stable = std::make_shared<MemoryStableStore>();
    machine.logs = logs.get();
    Config config;
    config.local_id = {address.value};
    if (slow) {
      config.apply_entries_max = 1;
      config.tail_cache_bytes_max = 0;
    }
    ASSERT_TRUE(bootstrap_cluster(config, {*logs, *stable, *machine.snapshots}, configuration));
    auto raft = Raft::create(config, machine.fsm, logs, stable, machine.snapshots, transport);
    ASSERT_TRUE(raft) << to_string(raft.error());
    machine.raft = *std::move(raft);
  }

  template <class Condition>
  bool run_until(Condition condition) {
    const Instant until = scheduler.now() + 60s;
    while (!condition() && scheduler.now() < until && scheduler.run_next()) {
    }
    return condition();
  }
  template <class T>
  Result<T> await(Future<T> future) {
    std::optional<Result<T>> outcome;
    std::move(future).then([&](Result<T> result) { outcome.emplace(std::move(result)); });
    EXPECT_TRUE(run_until([&] { return outcome.has_value(); }));
    return std::move(*outcome);
  }
  Raft* leader() {
    for (Machine& machine : machines)
      if (machine.raft->status().role == Role::leader) return machine.raft.get();
    return nullptr;
  }
  Result<Applied> write(const std::string& text) {
    return await(leader()->apply(SharedBytes::copy_of(text)));
  }
  bool all_hold(const std::string& text) {
    return run_until([&] {
      for (const Machine& machine : machines)
        if (machine.fsm->text != text) return false;
      return true;
    });
  }
  Result<void> restore(const std::string& text, std::uint64_t size) {
    return await(leader()->restore({.last = {{9}, {500}}, .size = size},
                                   std::make_unique<TextSource>(text)));
  }

  testing::Scheduler scheduler{1};
  std::shared_ptr<DirectNetwork> network =
      std::make_shared<DirectNetwork>(std::make_shared<ImmediateDelivery>());
  std::uint64_t seeds = 0;
  bool slow = false;
  std::array<Machine, 3> machines;
};

// Every server takes the state over, at an index that none of them had.
TEST_P(Restoring, GivesEveryServerTheStateOfASnapshotFromOutside) {
  found();
  ASSERT_TRUE(write("before "));
  ASSERT_TRUE(all_hold("before "));
  const Result<void> done = restore("restored ", 9);
  ASSERT_TRUE(done) << to_string(done.error());
  EXPECT_TRUE(all_hold("restored "));
  const auto after = write("after");
  ASSERT_TRUE(after) << to_string(after.error());
  EXPECT_LT(LogIndex{502}, after->index);
  EXPECT_TRUE(all_hold("restored after"));
}

// The entries that are being read from the log to be applied go with the log.
TEST_P(Restoring, WaitsForTheEntryThatIsBeingApplied) {
  found(true);
  for (int attempt = 0; attempt < 20; ++attempt) {
    const LogIndex before = leader()->status().commit_index;
    for (int i = 0; i < 40; ++i)
      leader()->apply(SharedBytes::copy_of("x")).then([](const Result<Applied>&) {});
    ASSERT_TRUE(run_until([&] { return before + 5 < leader()->status().applied_index; }));
    const Result<void> done = restore("restored ", 9);
    ASSERT_TRUE(done) << to_string(done.error());
    EXPECT_TRUE(all_hold("restored "));
  }
}

TEST_P(Restoring, IsRefusedIfTheStateIsNotAsLongAsItsDescriptionSays) {
  found();
  ASSERT_TRUE(write("before "));
  const Result<void> done = restore("restored ", 10);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::corrupt);
  ASSERT_TRUE(write("after"));
  EXPECT_TRUE(all_hold("before after"));
}

// The state may be there at the next start, as the newest, behind a log that went on without it.
TEST_P(Restoring, StopsALeaderThatCannotSayWhetherTheStateIsStored) {
  found();
  ASSERT_TRUE(write("before "));
  ASSERT_TRUE(all_hold("before "));
  for (Machine& machine : machines)
    machine.snapshots->is_unsure = true;
  Raft* const unsure = leader();
  Future<Error> stopped = unsure->stopped();
  EXPECT_FALSE(restore("restored ", 9));
  const Result<Error> why = await(std::move(stopped));
  ASSERT_TRUE(why);
  EXPECT_EQ(why->code, Errc::io_error);
  ASSERT_TRUE(run_until([&] { return leader() != nullptr && leader() != unsure; }));
  ASSERT_TRUE(write("after"));
}

TEST_P(Restoring, IsRefusedByAFollower) {
  found();
  for (Machine& machine : machines) {
    if (machine.raft.get() == leader()) continue;
    const Result<void> done =
        await(machine.raft->restore({.size = 1}, std::make_unique<TextSource>("x")));
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().code, Errc::not_leader);
  }
}

TEST_P(Restoring, SnapshotOnRequestSaysWhatItCovers) {
  found();
  ASSERT_TRUE(write("one"));
  const Result<SnapshotMeta> meta = await(leader()->snapshot());
  ASSERT_TRUE(meta) << to_string(meta.error());
  EXPECT_EQ(meta->size, 3U);
  EXPECT_EQ(meta->last, leader()->status().snapshot);
  EXPECT_EQ(await(leader()->snapshot()).error().code, Errc::nothing_new_to_snapshot);
}

INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, Restoring, ::testing::Values(0, 50, 100));

/// Servers that can start again.
struct ABackup : MemoryServers {
  Future<void> restore(const std::string& at, const std::string& text, LogIndex last = {1000}) {
    return nodes[at].raft->restore({.last = {.index = last}, .size = text.size()},
                                   std::make_unique<TextSource>(text));
  }
  void expect_refusal(const Result<void>& done, Errc code) {
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().code, code) << to_string(done.error());
    EXPECT_EQ(done.error().outcome, Outcome::not_executed);
  }
};

TEST_F(ABackup, ThatTheStateMachineRefusesChangesNothing) {
  for (const char* names : {"a", "abc"}) {
    nodes.clear();
    found(names);
    write("x");
    const std::string leader = wait_for_leader();
    expect_refusal(await(restore(leader, "corrupt")), Errc::corrupt);
    ASSERT_TRUE(nodes[leader].snapshots->list()->empty());
    ASSERT_TRUE(await(nodes[leader].raft->apply(SharedBytes::copy_of("y"))));
    stop(leader);
    start(leader);
    EXPECT_TRUE(all_hold("xy"));
  }
}

TEST_F(ABackup, ThatIsRefusedAndHasReplacedTheOnlySnapshotStopsTheServer) {
  nodes["a"].snapshots = std::make_shared<MemorySnapshotStore>(1);
  found("a");
  write("x");
  ASSERT_TRUE(await(nodes["a"].raft->snapshot()));
  EXPECT_FALSE(await(restore("a", "corrupt")));
  const Result<Error> why = await(nodes["a"].raft->stopped());
  ASSERT_TRUE(why);
  EXPECT_NE(why->detail.find("Keep two snapshots"), std::string::npos) << why->detail;
}

TEST_F(ABackup, ThatCannotBeOpenedOnceStaysIfItHasReplacedTheOnlySnapshot) {
  struct FailsOnce final : SnapshotStore {
    Result<void> open() override { return {}; }
    Result<std::unique_ptr<SnapshotSink>> create(const SnapshotMeta& meta) override {
      return inner.create(meta);
    }
    Result<std::vector<SnapshotMeta>> list() const override { return inner.list(); }
    Result<OpenSnapshot> open(const std::string& id) const override {
      return std::exchange(fails, false) ? fail(Errc::io_error, "try later") : inner.open(id);
    }
    Result<void> remove(const std::string& id) override { return inner.remove(id); }
    MemorySnapshotStore inner{1};
    mutable bool fails = true;
  };
  nodes["a"].snapshots = std::make_shared<FailsOnce>();
  found("a");
  write("x");
  ASSERT_TRUE(await(nodes["a"].raft->snapshot()));
  EXPECT_EQ(await(restore("a", "backup")).error().outcome, Outcome::unknown);
  stop("a");
  start("a");
  EXPECT_TRUE(all_hold("backup"));
}

TEST_F(ABackup, ThatIsRefusedLeavesTheOnlySnapshotOfAFileStore) {
  const auto disk = std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
  nodes["a"].snapshots = std::make_shared<FileSnapshotStore>(
      std::make_shared<testing::SimFileSystem>(disk), "/data", FileSnapshotOptions{.retain = 1});
  found("a");
  write("x");
  const SnapshotMeta own = await(nodes["a"].raft->snapshot()).value();
  expect_refusal(await(restore("a", "corrupt")), Errc::corrupt);
  EXPECT_EQ(nodes["a"].snapshots->list()->front().id, own.id);
  write("y");
  stop("a");
  start("a");
  EXPECT_TRUE(all_hold("xy"));
}

// Both leaders would choose the index after that of the backup.
TEST_F(ABackup, ThatIsRestoredAgainReachesTheLeaderThatStoppedWithIt) {
  found("abc");
  write("x");
  const std::string first = wait_for_leader();
  restore(first, "backup").then([](const Result<void>&) {});
  ASSERT_TRUE(run_until([&] { return !nodes[first].snapshots->list()->empty(); }));
  stop(first);
  write("y");
  start(first);
  run_for(2s);
  ASSERT_TRUE(await(restore(wait_for_leader(), "backup")));
  write("z");
  EXPECT_TRUE(all_hold("backupz"));
}

// The slow server would drop the entries of the third one at the end of its install.
TEST_F(ABackup, ThatAFollowerStillInstallsLetsNoLeaderWithoutItCommit) {
  found("abc");
  write("x");
  const std::string first = wait_for_leader();
  const std::string slow = other_than(first);
  stop(slow);
  const std::string third = other_than(first);
  nodes[slow].runtime.task_max[static_cast<std::size_t>(Lane::fsm)] = 40s;
  start(slow);
  ASSERT_TRUE(all_hold("x"));
  stop(third);
  restore(first, "backup").then([](const Result<void>&) {});
  ASSERT_TRUE(run_until([&] { return !nodes[slow].snapshots->list()->empty(); }));
  stop(first);
  start(third);
  run_for(5s);
  ASSERT_EQ(nodes[slow].raft->status().snapshot, LogPosition{}) << "it still installs";
  EXPECT_FALSE(await(nodes[third].raft->apply(SharedBytes::copy_of("dropped"))));

  start(first);
  run_for(120s);
  const Result<void> again = await(restore(wait_for_leader(), "again"));
  ASSERT_TRUE(again) << to_string(again.error());
  EXPECT_TRUE(all_hold("again"));
}

// No two servers have the same state, so the leader can commit nothing.
TEST_F(ABackup, ThatIsInterruptedTwiceCanBeRestoredAfterARecovery) {
  found("abc");
  const auto interrupt = [&](const std::string& backup) {
    const std::string leader = wait_for_leader();
    write("x");
    restore(leader, backup).then([](const Result<void>&) {});
    EXPECT_TRUE(run_until([&] { return !nodes[leader].snapshots->list()->empty(); }));
    stop(leader);
    return leader;
  };
  const std::string first = interrupt("first");
  const std::string second = interrupt("second");
  start(first);
  wait_for_leader();
  start(second);
  run_for(5s);
  const std::string last = wait_for_leader();
  const Result<void> refused = await(restore(last, "third"));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("recover"), std::string::npos) << refused.error().detail;

  for (const auto& [name, node] : nodes)
    stop(name);
  TextFsm state;
  ASSERT_TRUE(
      recover_cluster_with_nonce(nodes[last].config, state, nodes[last].stores(), voters(last), 1));
  start(last);
  write("x");
  ASSERT_TRUE(await(restore(last, "third")));
  write("y");
  EXPECT_TRUE(all_hold("thirdy"));
}

TEST_F(ABackup, WithoutAStateOrWithTheLargestIndexIsRefused) {
  found("a");
  write("x");
  for (const std::uint64_t index : {UINT64_MAX, UINT64_MAX / 2 - 1})
    expect_refusal(await(restore("a", "backup", {index})), Errc::invalid_config);
  expect_refusal(await(nodes["a"].raft->restore({}, nullptr)), Errc::invalid_config);
  write("y");
  EXPECT_TRUE(all_hold("xy"));
}

/// Servers stop and start at random, also while they restore a backup.
struct InterruptedRestore : ABackup, ::testing::WithParamInterface<std::uint64_t> {
  bool one_in(std::uint64_t count) { return random.below(count) == 0; }
  void run_up_to(Duration time) { run_for(time / random.between(1, 100)); }
  void restart(const std::string& name, Duration fsm_call_max) {
    stop(name);
    nodes[name].runtime.task_max[static_cast<std::size_t>(Lane::fsm)] = fsm_call_max;
    start(name);
  }
  void interrupt_a_restore(const std::string& leader) {
    const std::string backup = "backup" + std::to_string(++restores);
    acknowledged.clear();
    restore(leader, backup, {one_in(2) ? 0U : 1000U}).then([](const Result<void>&) {});
    run_until([&] { return nodes[leader].fsm->text().starts_with(backup); }, 5s);
    run_up_to(2s);
    stop(leader);
  }
  void disturb(const std::string& name) {
    Raft* raft = nodes[name].raft.get();
    if (raft == nullptr) return restart(name, one_in(2) ? 0s : 5s);
    if (raft->status().role == Role::leader && one_in(8)) return interrupt_a_restore(name);
    if (one_in(4)) return stop(name);
    if (one_in(2)) raft->snapshot().then([](const Result<SnapshotMeta>&) {});
  }
  void write_at_each_server(int round) {
    for (auto& [name, node] : nodes) {
      if (node.raft == nullptr) continue;
      const std::string text = " " + name + std::to_string(round) + ".";
      node.raft->apply(SharedBytes::copy_of(text))
          .then([this, text, before = restores](const Result<Applied>& done) {
            if (done && before == restores) acknowledged.push_back(text);
          });
    }
  }

  Random random{GetParam()};
  int restores = 0;
  std::vector<std::string> acknowledged;  ///< writes that began after the last restore had ended
};

TEST_P(InterruptedRestore, LosesNoLaterWriteAndCanBeRepeated) {
  const std::string names = one_in(2) ? "abc" : "abcde";
  const auto any_server = [&] { return std::string{names.at(random.below(names.size()))}; };
  for (const char name : names)
    if (one_in(2)) nodes[std::string{name}].config.trailing_logs = 0;
  found(names);
  write("x");
  const std::string first = wait_for_leader();
  for (const auto& [name, node] : nodes)
    if (name != first && !one_in(4)) restart(name, 10s);
  if (!one_in(4)) stop(other_than(first));
  interrupt_a_restore(first);
  for (int round = 0; round < 30; ++round) {
    disturb(any_server());
    write_at_each_server(round);
    run_up_to(20s);
  }
  run_for(10s);
  for (const auto& [name, node] : nodes)
    restart(name, {});
  run_for(10s);

  const std::string leader = wait_for_leader();
  if (!await(nodes[leader].raft->barrier())) {  // no majority shares a state
    EXPECT_GT(restores, 1);
    EXPECT_TRUE(acknowledged.empty());
    return;
  }
  for (const std::string& text : acknowledged)
    EXPECT_NE(nodes[leader].fsm->text().find(text), std::string::npos) << text;
  run_for(10s);
  for (const auto& [name, node] : nodes) {
    if (node.raft->status().last_log != nodes[leader].raft->status().last_log) continue;
    EXPECT_EQ(node.fsm->text(), nodes[leader].fsm->text()) << name << " follows " << leader;
  }
  const Result<void> again = await(restore(leader, "again"));
  ASSERT_TRUE(again) << to_string(again.error());
  EXPECT_TRUE(all_hold("again"));
}

INSTANTIATE_TEST_SUITE_P(Seeds, InterruptedRestore, ::testing::Range<std::uint64_t>(0, 100));

}  // namespace
}  // namespace proa
