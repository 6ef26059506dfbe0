#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proa/node/bootstrap.hpp"
#include "proa/node/detail/fsms_test.hpp"
#include "proa/node/raft.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/transport/direct_transport.hpp"

namespace proa {

/// As TextFsm, and notes what else it hears.
struct NotingFsm final : Fsm {
  void apply(std::span<const Committed> batch, Responses& responses) override {
    largest_batch = std::max(largest_batch, batch.size());
    state.apply(batch, responses);
  }
  Result<std::unique_ptr<Snapshot>> snapshot() override {
    ++views;
    return state.snapshot();
  }
  Result<void> restore(ByteSource& source) override { return state.restore(source); }
  Result<void> restore(ByteSource& source, LogIndex last) override {
    restored = last;
    return restore(source);
  }
  void configuration_committed(LogIndex, const Configuration& committed) override {
    configuration = committed;
  }
  const std::string& text() const { return state.text; }

  TextFsm state;
  std::size_t largest_batch = 0;
  int views = 0;
  LogIndex restored = {};
  Configuration configuration = {};
};

/// Servers with stores in memory, each with settings of its own, that can stop and start again. The
/// names of servers have one letter.
struct MemoryServers : ::testing::Test {
  struct Node {
    Config config = {};
    testing::SimRuntimeOptions runtime = {};
    std::shared_ptr<MemoryLogStore> logs = std::make_shared<MemoryLogStore>();
    std::shared_ptr<MemoryStableStore> stable = std::make_shared<MemoryStableStore>();
    std::shared_ptr<SnapshotStore> snapshots = std::make_shared<MemorySnapshotStore>(2);
    std::shared_ptr<NotingFsm> fsm = {};
    std::unique_ptr<Raft> raft = {};
    Stores stores() const { return {.logs = *logs, .stable = *stable, .snapshots = *snapshots}; }
  };

  ~MemoryServers() override {
    nodes.clear();
    for (const auto& runtime : runtimes)
      runtime->kill();
  }

  static Configuration voters(const std::string& names) {
    Configuration configuration;
    for (const char name : names)
      configuration.servers.push_back({.id = {std::string{name}}, .address = {std::string{name}}});
    return configuration;
  }
  std::shared_ptr<testing::SimRuntime> new_runtime(const testing::SimRuntimeOptions& options = {}) {
    return runtimes.emplace_back(
        std::make_shared<testing::SimRuntime>(scheduler, options, ++seeds));
  }
  Raft& start(const std::string& name) {
    Node& node = nodes[name];
    node.config.local_id = {name};
    node.fsm = std::make_shared<NotingFsm>();
    auto raft =
        Raft::create(node.config, node.fsm, node.logs, node.stable, node.snapshots,
                     std::make_shared<DirectTransport>(network, new_runtime(node.runtime),
                                                       DirectTransportOptions{.address = {name}}));
    EXPECT_TRUE(raft) << to_string(raft.error());
    node.raft = *std::move(raft);
    return *node.raft;
  }
  void found(const std::string& names) {
    for (const char letter : names) {
      const std::string name{letter};
      nodes[name].config.local_id = {name};
      const auto done = bootstrap_cluster(nodes[name].config, nodes[name].stores(), voters(names));
      ASSERT_TRUE(done) << to_string(done.error());
      start(name);
    }
  }
  void stop(const std::string& name) { nodes[name].raft.reset(); }

  template <class Condition>
  bool run_until(Condition condition, Duration limit = std::chrono::seconds{60}) {
    const Instant until = scheduler.now() + limit;
    while (!condition() && scheduler.now() < until && scheduler.run_next()) {
    }
    return condition();
  }
  void run_for(Duration time) {
    run_until([] { return false; }, time);
  }
  template <class T>
  Result<T> await(Future<T> future) {
    const auto outcome = std::make_shared<std::optional<Result<T>>>();
    future.then([outcome](Result<T> result) { outcome->emplace(std::move(result)); });
    if (!run_until([&] { return outcome->has_value(); })) return fail(Errc::deadline, "no result");
    return std::move(**outcome);
  }
  /// The name of the server that a majority confirms as the leader.
  std::string wait_for_leader() {
    for (int attempt = 0; attempt < 1000; ++attempt) {
      for (const auto& [name, node] : nodes) {
        if (node.raft == nullptr || node.raft->status().role != Role::leader) continue;
        if (await(node.raft->verify_leader())) return name;
      }
      run_for(std::chrono::milliseconds{50});
    }
    ADD_FAILURE() << "no server leads";
    return nodes.begin()->first;
  }
  std::string other_than(const std::string& name) const {
    for (const auto& [other, node] : nodes)
      if (other != name && node.raft != nullptr) return other;
    return name;
  }
  void write(const std::string& text) {
    const auto done = await(nodes[wait_for_leader()].raft->apply(SharedBytes::copy_of(text)));
    ASSERT_TRUE(done) << to_string(done.error());
  }
  bool all_hold(const std::string& text) {
    return run_until([&] {
      for (const auto& [name, node] : nodes)
        if (node.raft != nullptr && node.fsm->text() != text) return false;
      return true;
    });
  }

  testing::Scheduler scheduler{1};
  std::shared_ptr<DirectNetwork> network =
      std::make_shared<DirectNetwork>(std::make_shared<ImmediateDelivery>());
  std::uint64_t seeds = 0;
  std::vector<std::shared_ptr<testing::SimRuntime>> runtimes;
  std::map<std::string, Node> nodes;
};

}  // namespace proa
