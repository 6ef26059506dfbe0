#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

constexpr ClusterId kCluster{7};

BootstrapRequested bootstrap(const Configuration& configuration) {
  return {.id = {5}, .configuration = configuration, .cluster = kCluster};
}

Consensus empty_server() { return server({.log = {}, .term = {}, .commit_hint = {}}); }

TEST(Bootstrap, OfARunningServerIsCompleteOnceItsConfigurationIsDurable) {
  Consensus founder = empty_server();
  founder.step(t0, bootstrap(voters({a, b, c})));
  const Effects effects = founder.take_effects();
  EXPECT_TRUE(effects.complete.empty());
  ASSERT_TRUE(effects.write);
  EXPECT_EQ(effects.write->hard_state, (HardState{.term = {1}, .cluster = kCluster}));
  EXPECT_EQ(effects.write->append, (IndexRange{{1}, {1}}));
  EXPECT_EQ(founder.view().latest_configuration, (ConfigurationAt{voters({a, b, c}), {1}}));

  founder.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(founder.take_effects().complete, std::vector{Completion{.first = {5}}});
  founder.step(late(), DeadlineReached{});
  EXPECT_EQ(founder.view().role, Role::candidate);
}

TEST(Bootstrap, OfASingleServerIsFollowedByItsElectionAtOnce) {
  Consensus founder = empty_server();
  founder.step(t0, bootstrap(voters({a})));
  take_and_persist(founder);
  EXPECT_EQ(founder.deadline(), t0);
}

TEST(Bootstrap, IsRefusedWhereThereIsStateOrALeader) {
  const auto error_of = [](Consensus& server, const Configuration& configuration) {
    server.step(t0, bootstrap(configuration));
    const Effects effects = server.take_effects();
    EXPECT_EQ(effects.complete.size(), 1U);
    return effects.complete.at(0).error.value().code;
  };
  Consensus member = server({});
  EXPECT_EQ(error_of(member, voters({a})), Errc::cannot_bootstrap);
  Consensus joining = empty_server();
  joining.step(t0, received(heartbeat(b, {1})));
  joining.take_effects();
  EXPECT_EQ(error_of(joining, voters({a})), Errc::cannot_bootstrap);
  Consensus other = empty_server();
  EXPECT_EQ(error_of(other, voters({b, c})), Errc::invalid_config);
  EXPECT_EQ(other.view().last_log, LogPosition{});
}

}  // namespace
}  // namespace proa::core::test
