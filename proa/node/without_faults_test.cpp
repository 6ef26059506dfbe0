#include <algorithm>
#include <array>

#include "proa/node/detail/cluster_fixture_test.hpp"

// The simulator's campaign accepts an unknown outcome for every call. Without faults no call fails.

namespace proa {
namespace {

using namespace std::chrono_literals;
using testing::SimClusterOptions;

void slow_network(SimClusterOptions& options) {
  options.network.delay_min = 1500us;
  options.network.delay_max = 3ms;
  options.disk.sync_max = 2ms;
}

struct WithoutFaults : SimulatedServers {
  void found_with(const std::function<void(SimClusterOptions&)>& adjust) {
    found({.servers = 4, .founders = 4, .adjust = [&](SimClusterOptions& options) {
             options.wire = testing::Wire::bytes;
             options.config.forward_to_leader = true;
             adjust(options);
           }});
    add(wait_for_leader(), 1);
    run_for(1s);
  }
  template <class T>
  void expect_success(Future<T> future) {
    ++open;
    std::move(future).then([this](const Result<T>& result) {
      --open;
      if (!result && failure.empty()) failure = to_string(result.error());
    });
  }
  /// Calls all servers but `leaving`. `leave` runs in the middle; reads may fail because of it.
  void call_servers(std::optional<std::size_t> leaving = {},
                    const std::function<void()>& leave = {}) {
    for (std::size_t round = 0; round < 600; ++round) {
      if (leaving && round == 280) leave();
      if (round % 4 == leaving) continue;
      Raft& server = raft(round % 4);
      expect_success(server.apply(bytes_of(std::int64_t{1})));
      if (round % 5 == 0) expect_success(server.barrier());
      if (round % 7 == 0 && !leaving)
        expect_success(server.read(ReadLevel::linearizable, [] { return 1; }));
      if (round % 11 == 0 && !leaving) expect_success(server.read_index());
      run_for(round % 50 == 0 ? 5ms : 200us);
    }
    EXPECT_TRUE(run_until([this] { return open == 0; }, 500ms)) << "half an election timeout";
    EXPECT_EQ(failure, "");
  }

  std::size_t open = 0;
  std::string failure;
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, WithoutFaults, ::testing::Range<std::uint64_t>(1, 7));

TEST_P(WithoutFaults, NoCallFails) {
  found_with([](SimClusterOptions&) {});
  call_servers();
}

TEST_P(WithoutFaults, TheStatusIsNotOlderThanAResult) {
  found_with([](SimClusterOptions&) {});
  Raft& server = raft(wait_for_leader());
  std::optional<bool> is_in_status;
  server.apply(bytes_of(std::int64_t{1})).then([&](const Result<Applied>& applied) {
    is_in_status = applied && applied->index <= server.status().applied_index;
  });
  run_for(1s);
  EXPECT_EQ(is_in_status, true);
}

TEST_P(WithoutFaults, ACommandTakesOneRoundTripToDistantServers) {
  found_with([](SimClusterOptions& options) {
    options.network.delay_min = options.network.delay_max = 100ms;
  });
  const std::size_t leader = wait_for_leader();
  for (int command = 0; command < 20; ++command) {
    expect_success(raft(leader).apply(bytes_of(std::int64_t{1})));
    EXPECT_TRUE(run_until([this] { return open == 0; }, 220ms)) << command;
    run_for(330ms);
  }
}

TEST_P(WithoutFaults, NoCallFailsWithTheShortestWaitForALeader) {
  found_with([](SimClusterOptions& options) { options.config.leader_wait = 1ms; });
  call_servers();
}

TEST_P(WithoutFaults, NoCallFailsWhileSnapshotsAreTaken) {
  found_with([](SimClusterOptions& options) {
    options.config.snapshot_interval = 10ms;
    options.config.snapshot_threshold = 20;
  });
  call_servers();
}

TEST_P(WithoutFaults, NoCommandFailsWhenTheLeaderShutsDown) {
  found_with(slow_network);
  const std::size_t leader = wait_for_leader();
  expect_success(raft(leader).shutdown());
  const auto campaigns = [this](std::size_t at) { return status(at).role == Role::candidate; };
  ASSERT_TRUE(
      run_until([&] { return std::ranges::any_of(std::array{0U, 1U, 2U, 3U}, campaigns); }));
  run_for(2ms);  // some followers hear of the new term after the leader
  call_servers(leader, [] {});
}

TEST_P(WithoutFaults, NoCommandFailsWhenTheLeaderIsRemoved) {
  found_with(slow_network);
  const std::size_t leader = wait_for_leader();
  call_servers(leader, [&] { expect_success(raft(leader).remove_server(server(leader).id, {})); });
}

TEST_P(WithoutFaults, ALeaderThatLeavesRefusesItsOwnWaitingCommandsAtOnce) {
  found_with([](SimClusterOptions& options) {
    slow_network(options);
    options.config.shutdown_on_remove = false;
  });
  for (const Errc code : {Errc::not_leader, Errc::shutdown}) {
    const std::size_t leader = wait_for_leader();
    code == Errc::shutdown ? expect_success(raft(leader).shutdown())
                           : expect_success(raft(leader).remove_server(server(leader).id, {}));
    if (code == Errc::not_leader)
      run_until([&] { return !is_member(status(leader), server(leader)); });
    run_for(1ms);
    const auto command = watch(raft(leader).apply(bytes_of(std::int64_t{1})));
    run_for(500ms);
    ASSERT_TRUE(*command && !**command);
    EXPECT_EQ((*command)->error().code, code);
    EXPECT_EQ((*command)->error().outcome, Outcome::not_executed);
  }
}

TEST_P(WithoutFaults, AFollowerLearnsThatItsRemovalIsCommitted) {
  found_with(slow_network);
  const std::size_t gone = follower(wait_for_leader());
  call_servers(gone, [&] { expect_success(raft(gone).remove_server(server(gone).id, {})); });
}

}  // namespace
}  // namespace proa
