// Goal: a server that stops tells the truth about itself, and keeps no caller's variables in use.

#include "proa/node/detail/cluster_fixture_test.hpp"
#include "proa/node/detail/memory_servers_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct StoppingWithBusyLanes : SimulatedServers {};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, StoppingWithBusyLanes,
                         ::testing::Range<std::uint64_t>(1, 4));

// The only voter cannot hand over.
TEST_P(StoppingWithBusyLanes, ALeaderSaysAtOnceThatItLeadsNoMore) {
  found({.servers = 3, .founders = GetParam() == 1 ? 1U : 3U});
  const std::size_t leader = wait_for_leader();
  add(leader, 1);
  std::vector<Role> roles;
  const Subscription subscription = raft(leader).observe_all([&](const AnyEvent& event) {
    if (const auto* changed = std::get_if<RoleChanged>(&event)) roles.push_back(changed->role);
  });
  ASSERT_TRUE(run_until([&] { return !roles.empty(); }));
  cluster->set_lane_slow(leader, Lane::snapshot, 24h);
  const auto shutdown = watch(raft(leader).shutdown());
  run_for(10s);
  ASSERT_FALSE(shutdown->has_value());
  EXPECT_EQ(roles, (std::vector{Role::leader, Role::follower}));
  EXPECT_EQ(status(leader).role, Role::follower);
  EXPECT_EQ(status(leader).leader, std::nullopt);
}

struct AStoppingLeader : SimulatedServers {
  /// Long before an election timeout has passed since it has stopped.
  void expect_successor_of(std::size_t leader) {
    ASSERT_TRUE(await(raft(leader).shutdown()));
    run_for(raft(leader).reloadable_config().heartbeat_timeout / 4);
    EXPECT_NE(cluster->leader().value_or(leader), leader);
  }
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, AStoppingLeader, ::testing::Range<std::uint64_t>(1, 4));

TEST_P(AStoppingLeader, HandsOverAfterAFailedTransferOfACaller) {
  found({.servers = 5, .founders = 5});
  const std::size_t leader = wait_for_leader();
  const std::size_t down = follower(leader);
  cluster->crash(down, testing::Crash::process);
  add(leader, 1);
  const auto transfer = watch(raft(leader).leadership_transfer(cluster->server(down).id));
  expect_successor_of(leader);
  EXPECT_EQ(transfer->value().error().code, Errc::deadline);
}

TEST_P(AStoppingLeader, HandsOverAlthoughTheFirstVoterHasJustStopped) {
  found({.servers = 5, .founders = 5, .adjust = [](testing::SimClusterOptions& options) {
           options.wire = testing::Wire::bytes;
         }});
  const std::size_t leader = wait_for_leader();
  run_for(1s);
  cluster->crash(leader == 0 ? 1 : 0, testing::Crash::process);
  expect_successor_of(leader);
}

struct Stopping : MemoryServers {};

TEST_F(Stopping, IsToldOnce) {
  found("a");
  int told = 0;
  const Subscription subscription = nodes["a"].raft->observe_all([&](const AnyEvent& event) {
    const auto* changed = std::get_if<RoleChanged>(&event);
    if (changed != nullptr && changed->role == Role::shutdown) ++told;
  });
  ASSERT_TRUE(await(nodes["a"].raft->shutdown()));
  ASSERT_TRUE(await(nodes["a"].raft->shutdown()));
  stop("a");
  EXPECT_EQ(told, 1);
}

// A query may refer to variables of its caller. The server is destroyed after each event in turn.
TEST_F(Stopping, ByTheDestructorAnswersNoReadWhoseQueryIsStillToRun) {
  found("a");
  for (int events = 0; events < 20; ++events) {
    write("x");
    bool is_answered = false;
    const auto query = [&] {
      EXPECT_FALSE(is_answered) << "destroyed after " << events << " events";
      return 1;
    };
    nodes["a"].raft->read(ReadLevel::stale, query).then([&](const Result<int>&) {
      is_answered = true;
    });
    for (int event = 0; event < events; ++event)
      scheduler.run_next();
    stop("a");
    ASSERT_TRUE(run_until([&] { return is_answered; }));
    start("a");
  }
}

/// Its snapshots refer to it until they are destroyed.
struct LendingFsm final : Fsm {
  struct Loan final : Snapshot {
    explicit Loan(std::shared_ptr<int> of) : loans(std::move(of)) {}
    Result<void> write_to(SnapshotSink& sink) override { return sink.write(view_of("state")); }
    std::shared_ptr<int> loans;
  };
  ~LendingFsm() override { EXPECT_EQ(loans.use_count(), 1) << "a snapshot outlives it"; }
  void apply(std::span<const Committed>, Responses&) override {}
  Result<std::unique_ptr<Snapshot>> snapshot() override { return std::make_unique<Loan>(loans); }
  Result<void> restore(ByteSource&) override { return {}; }
  std::shared_ptr<int> loans = std::make_shared<int>();
};

TEST_F(Stopping, ByTheDestructorEndsTheSnapshotsBeforeTheirStateMachine) {
  found("a");
  Node& node = nodes["a"];
  for (int events = 0; events < 20; ++events) {
    stop("a");
    run_for(1s);
    const auto transport = std::make_shared<DirectTransport>(
        network, new_runtime(), DirectTransportOptions{.address = {"a"}});
    node.raft = Raft::create(node.config, std::make_shared<LendingFsm>(), node.logs, node.stable,
                             node.snapshots, transport)
                    .value();
    write("x");
    node.raft->snapshot().then([](const Result<SnapshotMeta>&) {});
    for (int event = 0; event < events; ++event)
      scheduler.run_next();
  }
}

}  // namespace
}  // namespace proa
