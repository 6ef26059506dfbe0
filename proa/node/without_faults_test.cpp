#include "proa/node/detail/cluster_fixture_test.hpp"

// The simulator's campaign accepts an unknown outcome for every call. Without faults no call fails.

namespace proa {
namespace {

using namespace std::chrono_literals;
using testing::SimClusterOptions;

struct WithoutFaults : SimulatedServers {
  void found_with(const std::function<void(SimClusterOptions&)>& adjust) {
    found({.adjust = [&](SimClusterOptions& options) {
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
  void call_every_server() {
    for (std::size_t round = 0; round < 600; ++round) {
      Raft& server = raft(round % 3);
      expect_success(server.apply(bytes_of(std::int64_t{1})));
      if (round % 5 == 0) expect_success(server.barrier());
      if (round % 7 == 0) expect_success(server.read(ReadLevel::linearizable, [] { return 1; }));
      if (round % 11 == 0) expect_success(server.read_index());
      run_for(round % 50 == 0 ? 5ms : 200us);
    }
    EXPECT_TRUE(run_until([this] { return open == 0; }));
    EXPECT_EQ(failure, "");
  }

  std::size_t open = 0;
  std::string failure;
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, WithoutFaults, ::testing::Range<std::uint64_t>(1, 7));

TEST_P(WithoutFaults, NoCallFails) {
  found_with([](SimClusterOptions&) {});
  call_every_server();
}

TEST_P(WithoutFaults, NoCallFailsWithTheShortestWaitForALeader) {
  found_with([](SimClusterOptions& options) { options.config.leader_wait = 1ms; });
  call_every_server();
}

TEST_P(WithoutFaults, NoCallFailsWhileSnapshotsAreTaken) {
  found_with([](SimClusterOptions& options) {
    options.config.snapshot_interval = 10ms;
    options.config.snapshot_threshold = 20;
  });
  call_every_server();
}

}  // namespace
}  // namespace proa
