// Goal: the configuration of a cluster can be read, written and replaced while its servers are
// stopped.

#include <algorithm>

#include "proa/node/detail/memory_servers_test.hpp"
#include "proa/node/recover.hpp"
#include "proa/node/stored_configuration.hpp"
#include "proa/store/peers_json.hpp"

namespace proa {
namespace {

struct Configurations : MemoryServers {};

TEST_F(Configurations, AreReadFromTheStoresOfAStoppedServer) {
  EXPECT_EQ(*stored_configuration(nodes["d"].stores()), ConfigurationAt{});
  nodes.clear();
  found("ab");
  start("c");
  Raft& raft = *nodes[wait_for_leader()].raft;
  const auto added = await(raft.add_nonvoter({.id = {"c"}, .address = {"c"}}, {}));
  ASSERT_TRUE(added) << to_string(added.error());
  const ConfigurationAt expected = raft.status().latest_configuration;
  ASSERT_TRUE(
      run_until([&] { return nodes["c"].raft->status().committed_configuration.index == *added; }));

  // Every state machine hears of it.
  ASSERT_TRUE(run_until([&] {
    return std::ranges::all_of(nodes, [&](const auto& node) {
      return node.second.fsm->configuration == expected.configuration;
    });
  }));

  stop("c");
  const auto stored = stored_configuration(nodes["c"].stores());
  ASSERT_TRUE(stored) << to_string(stored.error());
  EXPECT_EQ(*stored, expected);
}

TEST_F(Configurations, AreReadFromASnapshotAfterTheLogIsGone) {
  found("a");
  write("x");
  ReloadableConfig config = nodes["a"].raft->reloadable_config();
  config.trailing_logs = 0;
  ASSERT_TRUE(nodes["a"].raft->reload(config));
  ASSERT_TRUE(await(nodes["a"].raft->snapshot()));
  ASSERT_TRUE(run_until([&] { return nodes["a"].logs->open()->log.configurations.empty(); }));
  stop("a");
  EXPECT_EQ(stored_configuration(nodes["a"].stores())->configuration, voters("a"));
}

// A crash came after a leader's snapshot was durable and before the log began again after it.
TEST_F(Configurations, AreNotReadFromALogThatASnapshotHasReplaced) {
  found("a");
  write("x");
  const auto added = await(nodes["a"].raft->add_nonvoter({.id = {"b"}, .address = {"b"}}, {}));
  ASSERT_TRUE(added) << to_string(added.error());
  stop("a");
  const ConfigurationAt expected{.configuration = voters("ac"), .index = {2}};
  const SnapshotMeta received{.last = {{9}, previous(*added)}, .configuration = expected};
  ASSERT_TRUE((*nodes["a"].snapshots->create(received))->close());
  EXPECT_EQ(*stored_configuration(nodes["a"].stores()), expected);
}

TEST_F(Configurations, HaveTheBytesOfTheirEntries) {
  const SharedBytes bytes = encode_configuration(voters("ab"));
  EXPECT_EQ(*decode_configuration(bytes), voters("ab"));
  const auto damaged = decode_configuration(bytes.view().first(bytes.size() - 1));
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, Errc::protocol_error);
}

// hashicorp/raft's TestRaft_AddKnownPeer and TestRaft_RemoveUnknownPeer.
TEST_F(Configurations, GetAnIndexEvenIfNothingChanges) {
  found("abc");
  Raft& raft = *nodes[wait_for_leader()].raft;
  const ConfigurationAt before = raft.status().latest_configuration;
  const auto known = await(raft.add_voter({.id = {"b"}, .address = {"b"}}, {}));
  ASSERT_TRUE(known) << to_string(known.error());
  EXPECT_LT(before.index, *known);
  const auto unknown = await(raft.remove_server({"x"}, {}));
  ASSERT_TRUE(unknown) << to_string(unknown.error());
  EXPECT_LT(*known, *unknown);
  EXPECT_EQ(raft.status().latest_configuration.configuration, before.configuration);
}

// As hashicorp/raft's TestRaft_SnapshotRestore_PeerChange.
TEST_F(Configurations, OfAPeersJsonBringAClusterBackThatLostItsMajority) {
  found("abc");
  write("x");
  ASSERT_TRUE(all_hold("x"));
  for (const char* name : {"a", "b", "c"})
    stop(name);
  const auto remaining = parse_peers_json(
      R"([{"id": "a", "address": "a"}, {"id": "b", "address": "b", "non_voter": true}])");
  ASSERT_TRUE(remaining) << to_string(remaining.error());
  for (const char* name : {"a", "b"}) {
    NotingFsm fsm;
    const Node& node = nodes[name];
    const auto done = recover_cluster_with_nonce(node.config, fsm, node.stores(), *remaining, 1);
    ASSERT_TRUE(done) << to_string(done.error());
    start(name);
  }
  write("y");
  EXPECT_TRUE(all_hold("xy"));
  EXPECT_EQ(nodes["b"].raft->status().latest_configuration.configuration, *remaining);
}

}  // namespace
}  // namespace proa
