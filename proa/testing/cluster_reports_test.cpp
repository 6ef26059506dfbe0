// What the simulator says about crashes and unusual settings.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>

#include "proa/port/value_fsm.hpp"
#include "proa/testing/cluster.hpp"
#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

struct Count : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& count, const Committed&) override { return ++count; }
};

struct Counts : Workload {
  std::shared_ptr<Fsm> make_fsm() override { return std::make_shared<Count>(); }
  SharedBytes next_command(Choices&) override { return bytes_of(std::int64_t{1}); }
};

template <void (*crash)()>
struct Crashes : Counts {
  std::string check_answer(ByteView, const Applied&) override {
    crash();
    return {};
  }
};

void raise_bad_access() { std::raise(SIGSEGV); }
void throw_a_number() { throw 7; }  // NOLINT(bugprone-std-exception-baseclass)

Config quick() {
  Config config;
  config.heartbeat_timeout = config.election_timeout = 200ms;
  config.leader_lease_timeout = 100ms;
  return config;
}

TEST(ACrashDeathTest, PrintsTheSeed) {
  EXPECT_DEATH(explore<Crashes<&std::abort>>({}, {.first = 17}), "replay: PROA_SEED=17 ");
  EXPECT_DEATH(explore<Crashes<&raise_bad_access>>({}, {.first = 5}), "replay: PROA_SEED=5 ");
}

TEST(ACheck, ThatThrowsAnythingIsAFinding) {
  EXPECT_THAT(explore<Crashes<&throw_a_number>>().finding.value().what,
              ::testing::HasSubstr("no std::exception"));
}

// Other seeds would find nothing, and so seem to show that the fault is fixed.
TEST(AVariableWithoutANumber, IsAFindingAndRunsNoSeed) {
  for (const std::string variable : {"PROA_SEED", "PROA_SHRINK"}) {
    for (const char* value : {"0x11", "17,", "-1", "18446744073709551616"}) {
      ::setenv(variable.c_str(), value, 1);
      const Exploration explored = explore<Counts>();
      ::unsetenv(variable.c_str());
      EXPECT_EQ(explored.seeds, 0U);
      EXPECT_THAT(to_string(explored), ::testing::StartsWith(variable + " is '" + value + "'"));
    }
  }
}

TEST(AnEmptyState, IsShownInAFinding) {
  struct Differs : Counts {
    std::optional<std::string> state_of(const Fsm&) override { return calls++ < 1 ? "" : "x"; }
    int calls = 0;
  };
  EXPECT_THAT(explore<Differs>().finding.value().what, ::testing::HasSubstr("\"x\""));
}

TEST(ASimulatedCluster, TakesCommandsOfTheLargestSize) {
  Config config = quick();
  config.command_bytes_max = sizeof(std::int64_t);
  const auto explored = explore<Counts>({.preset = Preset::calm, .config = config}, {.count = 1});
  EXPECT_FALSE(explored.finding) << to_string(explored);
}

TEST(ASimulatedCluster, SettlesWithALongCommitTimeout) {
  Config config = quick();
  config.commit_timeout = 60s;
  const auto explored = explore<Counts>({.preset = Preset::calm, .config = config}, {.count = 3});
  EXPECT_FALSE(explored.finding) << to_string(explored);
}

SimClusterOptions counting_servers() {
  SimClusterOptions options{.seed = 1, .servers = 3};
  options.config = quick();
  options.make_fsm = [](std::size_t) { return std::make_shared<Count>(); };
  return options;
}

TEST(ASimulatedServer, MayCrashInACallbackOfItsOwn) {
  SimCluster cluster{counting_servers()};
  cluster.bootstrap_and_start();
  ASSERT_TRUE(cluster.run_for(2s));
  const std::size_t first = cluster.leader().value();
  cluster.raft(first)->apply(bytes_of(std::int64_t{1})).then([&](const Result<Applied>&) {
    cluster.crash(first, Crash::power);
  });
  ASSERT_TRUE(cluster.run_for(2s));
  EXPECT_EQ(cluster.raft(first), nullptr);
  EXPECT_EQ(static_cast<const Count*>(cluster.fsm(cluster.leader().value()))->value(), 1);
}

TEST(ASimulatedServer, IsCheckedAgainstItsOwnLimits) {
  SimClusterOptions options = counting_servers();
  options.config.tail_cache_bytes_max = 0;
  options.adjust_config = [](std::size_t, Config& own) { own.tail_cache_bytes_max = 1 << 20; };
  SimCluster cluster{options};
  cluster.bootstrap_and_start();
  ASSERT_TRUE(cluster.run_for(2s)) << cluster.invariants().violation().value_or("");
  for (int command = 0; command < 50; ++command) {
    cluster.raft(cluster.leader().value())->apply(bytes_of(std::int64_t{1})).then([](auto) {});
    ASSERT_TRUE(cluster.run_for(50ms)) << cluster.invariants().violation().value_or("");
  }
}

}  // namespace
}  // namespace proa::testing
