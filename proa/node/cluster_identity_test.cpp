// Goal: clusters that a wrong address connects do not change each other. Method: real nodes in
// simulated processes, with stores in memory and a network that delivers at once.

#include <gtest/gtest.h>

#include <chrono>
#include <map>

#include "proa/driver/log/hard_state.hpp"
#include "proa/node/bootstrap.hpp"
#include "proa/node/detail/fsms_test.hpp"
#include "proa/node/raft.hpp"
#include "proa/node/recover.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/transport/direct_transport.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

Configuration servers_at(const std::vector<std::pair<std::string, std::string>>& servers) {
  Configuration configuration;
  for (const auto& [id, address] : servers)
    configuration.servers.push_back({.id = {id}, .address = {address}});
  return configuration;
}

struct Node {
  std::shared_ptr<MemoryLogStore> logs = std::make_shared<MemoryLogStore>();
  std::shared_ptr<MemoryStableStore> stable = std::make_shared<MemoryStableStore>();
  std::shared_ptr<MemorySnapshotStore> snapshots = std::make_shared<MemorySnapshotStore>();
  std::shared_ptr<AddingFsm> fsm;
  std::unique_ptr<Raft> raft;
  Config config;

  Stores stores() { return {.logs = *logs, .stable = *stable, .snapshots = *snapshots}; }
};

struct ClusterIdentity : ::testing::Test {
  void bootstrap(Node& node, const std::string& id, const Configuration& configuration) {
    node.config.local_id = {id};
    const Result<void> done = bootstrap_cluster(node.config, node.stores(), configuration);
    ASSERT_TRUE(done) << to_string(done.error());
  }
  void start(Node& node, const std::string& id, const std::string& address) {
    node.config.local_id = {id};
    node.fsm = std::make_shared<AddingFsm>();
    const auto runtime =
        std::make_shared<testing::SimRuntime>(scheduler, testing::SimRuntimeOptions{}, ++processes);
    auto raft = Raft::create(node.config, node.fsm, node.logs, node.stable, node.snapshots,
                             std::make_shared<DirectTransport>(
                                 network, runtime, DirectTransportOptions{.address = {address}}));
    ASSERT_TRUE(raft) << to_string(raft.error());
    node.raft = *std::move(raft);
  }
  /// Bootstraps and starts the servers of a cluster.
  std::vector<Node> found(const Configuration& configuration) {
    std::vector<Node> nodes(configuration.servers.size());
    for (std::size_t i = 0; i < nodes.size(); ++i)
      bootstrap(nodes[i], configuration.servers[i].id.value, configuration);
    return nodes;
  }
  void start_all(std::vector<Node>& nodes, const Configuration& configuration) {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      start(nodes[i], configuration.servers[i].id.value, configuration.servers[i].address.value);
    }
  }

  void run_for(Duration time) {
    const Instant until = scheduler.now() + time;
    scheduler.at(until, 0, [] {});
    while (scheduler.now() < until && scheduler.run_next()) {
    }
  }
  template <class Condition>
  bool run_until(Condition condition) {
    for (int i = 0; i < 1000 && !condition(); ++i)
      run_for(10ms);
    return condition();
  }
  static Node* leader(std::vector<Node>& nodes) {
    for (Node& node : nodes) {
      if (node.raft != nullptr && node.raft->status().role == Role::leader) return &node;
    }
    return nullptr;
  }
  /// Adds 1 to the state of the cluster. False: no leader accepts it in time.
  bool add(std::vector<Node>& nodes) {
    if (!run_until([&] { return leader(nodes) != nullptr; })) return false;
    const auto done = std::make_shared<std::optional<bool>>();
    leader(nodes)
        ->raft->apply(bytes_of(std::int64_t{1}))
        .then([done](const Result<Applied>& result) { *done = result.has_value(); });
    return run_until([&] { return done->has_value(); }) && **done;
  }

  testing::Scheduler scheduler{1};
  std::uint64_t processes = 0;
  std::shared_ptr<DirectNetwork> network =
      std::make_shared<DirectNetwork>(std::make_shared<ImmediateDelivery>());
};

TEST_F(ClusterIdentity, KeepsClustersThatShareAnAddressApart) {
  const Configuration old_servers = servers_at({{"n1", "a1"}, {"n2", "a2"}, {"n3", "shared"}});
  const Configuration new_servers = servers_at({{"n1", "b1"}, {"n2", "b2"}, {"n3", "shared"}});
  std::vector<Node> olds = found(old_servers);
  start_all(olds, old_servers);
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(add(olds));
  olds[2].raft.reset();

  std::vector<Node> news = found(new_servers);
  start_all(news, new_servers);
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(add(news));
    EXPECT_TRUE(add(olds));
  }
  run_for(10s);
  for (const std::size_t i : {0U, 1U, 2U})
    EXPECT_EQ(news[i].fsm->total, 5) << "new n" << i + 1;
  for (const std::size_t i : {0U, 1U})
    EXPECT_EQ(olds[i].fsm->total, 25) << "old n" << i + 1;
  EXPECT_NE(olds[0].raft->status().cluster, news[0].raft->status().cluster);
}

TEST_F(ClusterIdentity, KeepsAWrongAddressFromDisturbingALeader) {
  const Configuration healthy = servers_at({{"n1", "a1"}, {"n2", "a2"}, {"n3", "a3"}});
  std::vector<Node> nodes = found(healthy);
  start_all(nodes, healthy);
  ASSERT_TRUE(add(nodes));
  const Status before = leader(nodes)->raft->status();

  const Configuration wrong =
      servers_at({{"x", "b1"}, {"y", "b2"}, {"z", before.leader->address.value}});
  std::vector<Node> others = found(wrong);
  others.resize(2);
  start(others[0], "x", "b1");
  start(others[1], "y", "b2");
  EXPECT_TRUE(add(others)) << "two of three servers run";
  run_for(10s);
  const Status after = leader(nodes)->raft->status();
  EXPECT_EQ(after.leader, before.leader);
  EXPECT_EQ(after.term, before.term);
  EXPECT_TRUE(add(nodes));
}

// A server ran alone, and now it is started as one of three. The other two must not begin without
// its data.
TEST_F(ClusterIdentity, KeepsTheDataOfAServerThatRanAlone) {
  const Configuration alone = servers_at({{"n1", "a1"}});
  std::vector<Node> first = found(alone);
  start_all(first, alone);
  for (int i = 0; i < 5; ++i)
    ASSERT_TRUE(add(first));

  std::vector<Node> others = found(servers_at({{"n1", "a1"}, {"n2", "a2"}, {"n3", "a3"}}));
  others.erase(others.begin());
  start(others[0], "n2", "a2");
  start(others[1], "n3", "a3");
  std::optional<Result<Server>> waited;
  others[0].raft->wait_leader().then([&](const Result<Server>& result) { waited = result; });
  run_for(10s);
  EXPECT_EQ(leader(others), nullptr);
  ASSERT_TRUE(waited && !*waited) << "its caller would wait for ever";
  EXPECT_EQ(waited->error().code, Errc::cannot_bootstrap);
  EXPECT_EQ(waited->error().detail.substr(0, 33), "n1 at a1 belongs to another clust");
  EXPECT_TRUE(add(first));
  EXPECT_EQ(first[0].fsm->total, 6);
}

// As stored by a release without identities, with entries before and after a restart.
TEST_F(ClusterIdentity, IsGivenToAStoredClusterWithoutOne) {
  const Configuration servers = servers_at({{"n1", "a1"}, {"n2", "a2"}, {"n3", "a3"}});
  std::vector<Node> nodes = found(servers);
  for (Node& node : nodes) {
    const KeyValue none{.key = driver::kClusterKey, .value = SharedBytes::copy_of("")};
    ASSERT_TRUE(node.stable->set(std::span{&none, 1}));
  }
  start(nodes[0], "n1", "a1");
  start(nodes[1], "n2", "a2");
  ASSERT_TRUE(add(nodes));
  run_for(1s);
  EXPECT_EQ(nodes[0].raft->status().cluster, ClusterId{}) << "n3 may be of the earlier release";

  start(nodes[2], "n3", "a3");
  const auto have_one = [&] {
    const ClusterId cluster = nodes[0].raft->status().cluster;
    return cluster != ClusterId{} && nodes[1].raft->status().cluster == cluster &&
           nodes[2].raft->status().cluster == cluster;
  };
  ASSERT_TRUE(run_until(have_one));
  const ClusterId cluster = nodes[0].raft->status().cluster;
  for (Node& node : nodes)
    node.raft.reset();
  start_all(nodes, servers);
  EXPECT_TRUE(add(nodes));
  EXPECT_EQ(nodes[0].raft->status().cluster, cluster);
  EXPECT_TRUE(run_until([&] { return nodes[2].fsm->total == 2; }));
}

TEST_F(ClusterIdentity, IsTheSameForServersWithTheirListsInAnotherOrder) {
  EXPECT_EQ(driver::cluster_of(servers_at({{"n1", "a1"}, {"n2", "a2"}})),
            driver::cluster_of(servers_at({{"n2", "a2"}, {"n1", "a1"}})));
  EXPECT_NE(driver::cluster_of(servers_at({{"n1", "a1"}, {"n2", "a2"}})),
            driver::cluster_of(servers_at({{"n1", "a1"}, {"n2", "a3"}})));
}

// All remaining servers agree on it, however often a recovery is interrupted and repeated, also
// after a start without a leader.
TEST_F(ClusterIdentity, IsNewAfterARecovery) {
  const Configuration servers = servers_at({{"n1", "a1"}, {"n2", "a2"}, {"n3", "a3"}});
  const Configuration remaining = servers_at({{"n1", "a1"}, {"n2", "a2"}});
  std::vector<Node> nodes = found(servers);
  for (const std::size_t repeated : {1U, 2U}) {
    Node& node = nodes[repeated - 1];
    for (std::size_t i = 0; i < repeated; ++i) {
      TextFsm fsm;
      const Result<void> done =
          recover_cluster_with_nonce(node.config, fsm, node.stores(), remaining, 1);
      ASSERT_TRUE(done) << to_string(done.error());
      start(node, node.config.local_id.value, "a" + std::to_string(repeated));
      node.raft.reset();
    }
  }
  start(nodes[0], "n1", "a1");
  start(nodes[1], "n2", "a2");
  start(nodes[2], "n3", "a3");
  EXPECT_TRUE(add(nodes));
  EXPECT_NE(nodes[0].raft->status().cluster, driver::cluster_of(servers));
  EXPECT_EQ(nodes[0].raft->status().cluster, nodes[1].raft->status().cluster);
  run_for(10s);
  EXPECT_EQ(nodes[2].fsm->total, 0) << "it belongs to the old cluster";

  const ClusterId first = nodes[0].raft->status().cluster;
  nodes[0].raft.reset();
  TextFsm fsm;
  ASSERT_TRUE(recover_cluster_with_nonce(nodes[0].config, fsm, nodes[0].stores(), remaining, 1));
  start(nodes[0], "n1", "a1");
  EXPECT_NE(nodes[0].raft->status().cluster, first) << "a later recovery is another one";
}

}  // namespace
}  // namespace proa
