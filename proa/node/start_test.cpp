// Goal: the settings for a start do what they say, and servers with different ones work together.

#include "proa/node/detail/failing_stable_test.hpp"
#include "proa/node/detail/memory_servers_test.hpp"
#include "proa/node/recover.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct Starting : MemoryServers {
  /// A server whose snapshot holds `xy`, and whose log goes on with `z`.
  void found_with_snapshot() {
    found("a");
    write("x");
    write("y");
    ASSERT_TRUE(await(nodes["a"].raft->snapshot()));
    write("z");
  }
};

TEST_F(Starting, RestoresTheSnapshotAndTellsItsIndex) {
  found_with_snapshot();
  stop("a");
  start("a");
  EXPECT_EQ(nodes["a"].fsm->text(), "xy");
  EXPECT_EQ(nodes["a"].fsm->restored, nodes["a"].snapshots->list()->front().last.index);
  EXPECT_TRUE(all_hold("xyz"));
}

TEST_F(Starting, LeavesTheSnapshotToAStateMachineThatHasItAlready) {
  found_with_snapshot();
  stop("a");
  nodes["a"].config.no_snapshot_restore_on_start = true;
  start("a");
  EXPECT_EQ(nodes["a"].fsm->restored, LogIndex{});
  EXPECT_TRUE(all_hold("z")) << nodes["a"].fsm->text();
}

// The server might have the new members with the old identity, or the other way round.
TEST_F(Starting, FailsUntilAnInterruptedRecoveryIsRepeated) {
  for (const std::size_t sets : {1U, 2U}) {
    nodes.clear();
    found_with_snapshot();
    stop("a");
    Node& node = nodes["a"];
    FailingStable failing{node.stable};
    failing.sets_left = sets;
    TextFsm fsm;
    ASSERT_FALSE(recover_cluster_with_nonce(
        node.config, fsm, {*node.logs, failing, *node.snapshots}, voters("a"), 1));
    const auto raft =
        Raft::create(node.config, node.fsm, node.logs, node.stable, node.snapshots,
                     std::make_shared<DirectTransport>(network, new_runtime(),
                                                       DirectTransportOptions{.address = {"a"}}));
    ASSERT_FALSE(raft);
    EXPECT_EQ(raft.error().code, Errc::invalid_config);
    ASSERT_TRUE(recover_cluster_with_nonce(node.config, fsm, node.stores(), voters("a"), 1));
    start("a");
    EXPECT_TRUE(all_hold("xyz"));
  }
}

TEST_F(Starting, AppliesWhatIsKnownToBeCommittedBeforeItReturnsIfAsked) {
  found("a");
  write("x");
  write("y");  // its batch says that the entry before it is committed
  for (const bool is_asked : {false, true}) {
    stop("a");
    nodes["a"].config.restore_committed_logs = is_asked;
    start("a");
    EXPECT_EQ(nodes["a"].fsm->text().starts_with('x'), is_asked);
    EXPECT_TRUE(all_hold("xy"));
  }
}

TEST_F(Starting, AppliesNoMoreEntriesAtOnceThanLater) {
  found("a");
  for (const char* text : {"a", "b", "c", "d", "e", "f"})
    write(text);
  stop("a");
  nodes["a"].config.restore_committed_logs = true;
  nodes["a"].config.apply_entries_max = 2;
  start("a");
  EXPECT_EQ(nodes["a"].fsm->text(), "abcde");
  EXPECT_EQ(nodes["a"].fsm->largest_batch, 2U);
}

TEST_F(Starting, OnTheLoopReturnsTheErrorOfTheTransport) {
  found("a");
  const Node second{.config = nodes["a"].config};
  const auto runtime = new_runtime();
  const auto taken =
      std::make_shared<DirectTransport>(network, runtime, DirectTransportOptions{.address = {"a"}});
  std::optional<Errc> error;
  Fn<void()> create = [&] {
    const auto raft = Raft::create(second.config, std::make_shared<TextFsm>(), second.logs,
                                   second.stable, second.snapshots, taken);
    if (!raft) error = raft.error().code;
  };
  runtime->run_on_loop(create);
  EXPECT_EQ(error, Errc::invalid_config);
}

TEST_F(Starting, AFollowerAgainBeginsNoElection) {
  found("abc");
  const std::string leader = wait_for_leader();
  write("x");
  const Term term = nodes[leader].raft->status().term;
  const std::string follower = other_than(leader);
  stop(follower);
  write("y");
  start(follower);
  EXPECT_TRUE(all_hold("xy"));
  run_for(10s);
  EXPECT_EQ(nodes[leader].raft->status().role, Role::leader);
  EXPECT_EQ(nodes[leader].raft->status().term, term);
}

// hashicorp/raft's TestRaft_PreVoteMixedCluster.
TEST_F(Starting, ServersWithAndWithoutPreVotesElectLeadersTogether) {
  for (const char* without : {"a", "ab", "bc"}) {
    nodes.clear();
    for (const char name : std::string{without})
      nodes[std::string{name}].config.pre_vote_disabled = true;
    found("abc");
    const std::string first = wait_for_leader();
    write("x");
    stop(first);
    write("y");
    EXPECT_TRUE(all_hold("xy")) << "without pre-votes: " << without;
    start(first);
    EXPECT_TRUE(all_hold("xy")) << "without pre-votes: " << without;
  }
}

struct Reloading : MemoryServers {};

// hashicorp/raft's TestRaft_Integ_RestartFollower_LongInitialHeartbeat begins so.
TEST_F(Reloading, ShortensTheTimeUntilAnElection) {
  for (const char* name : {"a", "b", "c"})
    nodes[name].config.heartbeat_timeout = nodes[name].config.election_timeout = 10min;
  found("abc");
  run_for(30s);
  Raft& raft = *nodes["b"].raft;
  EXPECT_EQ(raft.status().role, Role::follower);

  ReloadableConfig config = raft.reloadable_config();
  EXPECT_EQ(config.heartbeat_timeout, Duration{10min});
  config.heartbeat_timeout = config.election_timeout = 500ms;
  ASSERT_TRUE(raft.reload(config));
  EXPECT_EQ(raft.reloadable_config(), config);
  EXPECT_TRUE(run_until([&] { return raft.status().role == Role::leader; }, 5s));
}

TEST_F(Reloading, RefusesInvalidSettingsAndKeepsTheOldOnes) {
  found("a");
  Raft& raft = *nodes["a"].raft;
  const ReloadableConfig before = raft.reloadable_config();
  ReloadableConfig config = before;
  config.heartbeat_timeout = 1ms;
  const Result<void> done = raft.reload(config);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::invalid_config);
  EXPECT_EQ(raft.reloadable_config(), before);

  config = before;
  config.trailing_logs = 3;
  ASSERT_TRUE(raft.reload(config));
  for (const char* text : {"a", "b", "c", "d", "e", "f"})
    write(text);
  ASSERT_TRUE(await(raft.snapshot()));
  ASSERT_TRUE(run_until([&] {
    const IndexRange log = nodes["a"].logs->open()->log.entries;
    return log.last.value - log.first.value + 1 == 3;
  }));
}

struct Observing : MemoryServers {};

TEST_F(Observing, TellsOfAServerThatBreaksTheProtocol) {
  found("abc");
  const std::string leader = wait_for_leader();
  const std::string follower = other_than(leader);
  std::vector<PeerMisbehaved> seen;
  bool observes = false;
  const Subscription subscription = nodes[follower].raft->observe_all([&](const AnyEvent& event) {
    if (const auto* told = std::get_if<PeerMisbehaved>(&event)) seen.push_back(*told);
    observes = true;
  });
  ASSERT_TRUE(run_until([&] { return observes; }));

  // A second leader of the same term.
  const Term term = nodes[leader].raft->status().term;
  const auto runtime = new_runtime();
  DirectTransport other{network, runtime, {.address = {"x"}}};
  std::unique_ptr<Peer> peer;
  bool is_refused = false;
  Fn<void()> send = [&] {
    peer = other.connect({.id = {follower}, .address = {follower}});
    Respond done = [&](const Result<Reply>& reply) {
      is_refused = reply && !std::get<AppendEntriesReply>(*reply).success;
    };
    const AppendEntriesRequest claim{
        .term = term, .leader = {.id = {"x"}, .address = {"x"}}, .heartbeat = true};
    EXPECT_TRUE(peer->send(Channel::control, Request{claim}, done));
    other.flush();
  };
  runtime->run_on_loop(send);
  ASSERT_TRUE(run_until([&] { return !seen.empty(); }));
  EXPECT_EQ(seen[0].peer, ServerId{"x"});
  EXPECT_NE(seen[0].detail.find("both claim to lead"), std::string::npos) << seen[0].detail;
  EXPECT_TRUE(run_until([&] { return is_refused; }));
  Fn<void()> end = [&] { peer.reset(); };
  runtime->run_on_loop(end);
}

}  // namespace
}  // namespace proa
