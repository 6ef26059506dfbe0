#include "proa/testing/faults/wiped_servers.hpp"

#include <gtest/gtest.h>

#include "proa/node/detail/fsms_test.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

// With two machines lost, the other three of five voters are all needed.
TEST(WipedServers, RemoveNoVoterThatTheMajorityNeeds) {
  for (const std::size_t lost : {1U, 2U}) {
    SimClusterOptions options{.seed = 1, .servers = 5};
    options.make_fsm = [](std::size_t) { return std::make_shared<AddingFsm>(); };
    SimCluster cluster{std::move(options)};
    WipedServers injector{cluster, {.works = true, .pause_max = 1s}, Choices{1}};
    cluster.bootstrap_and_start();
    for (std::size_t server = 0; server < lost; ++server) {
      cluster.crash(server, Crash::power);
      cluster.replace(server);
    }
    injector.start();
    EXPECT_TRUE(cluster.run_for(30s)) << cluster.invariants().violation().value_or("");
    injector.stop();
    EXPECT_EQ(injector.counters().removed > 0, lost == 1);
    EXPECT_TRUE(cluster.invariants().shadow(cluster.leader().value_or(0)).leading) << lost;
  }
}

}  // namespace
}  // namespace proa::testing
