// Goal: observers hear of each change, and of nothing once their subscription has ended.

#include "proa/node/detail/publisher.hpp"

#include <gtest/gtest.h>

#include "proa/testing/sim/sim_runtime.hpp"

namespace proa {
namespace {

struct CountedLines final : Logger {
  bool enabled(LogLevel) const override { return true; }
  void log(LogLevel, std::string_view) override { ++count; }
  int count = 0;
};

struct Publishing : ::testing::Test {
  ~Publishing() override { runtime->kill(); }
  void settle() {
    while (scheduler.run_next()) {
    }
  }
  void follow(const char* leader, Term term) {
    core::View view;
    view.term = term;
    view.leader = {.id = {leader}, .address = {leader}};
    publisher->on_state(view, {});
    publisher->on_turn_end();
  }

  testing::Scheduler scheduler{1};
  std::shared_ptr<testing::SimRuntime> runtime =
      std::make_shared<testing::SimRuntime>(scheduler, testing::SimRuntimeOptions{}, 1);
  std::shared_ptr<CountedLines> lines = std::make_shared<CountedLines>();
  std::shared_ptr<Publisher> publisher = std::make_shared<Publisher>(runtime, lines);
};

TEST_F(Publishing, LogsTheSameElectionOrIncidentOnceAMinute) {
  int events = 0;
  const Subscription subscription = publisher->observe_all([&](const AnyEvent&) { ++events; });
  for (int second = 0; second < 90; ++second) {
    scheduler.after(std::chrono::seconds{second}, 0, [this] {
      publisher->on_event(ElectionStarted{.term = {2}});
      publisher->on_incident({.detail = "the same"});
    });
  }
  settle();
  EXPECT_EQ(lines->count, 4);
  EXPECT_GE(events, 180);
  publisher->on_event(ElectionStarted{.term = {3}});
  EXPECT_EQ(lines->count, 5);
  follow("a", {2});
  publisher->on_event(ElectionStarted{.term = {3}});
  EXPECT_EQ(lines->count, 6) << "it had a leader meanwhile";
}

TEST_F(Publishing, SkipsAnObserverWhoseSubscriptionAnEarlierOneHasEnded) {
  int calls = 0;
  Subscription second;
  bool ends = false;
  const Subscription first = publisher->observe_all([&](const AnyEvent&) {
    if (ends) second = {};
  });
  second = publisher->observe_all([&](const AnyEvent&) { ++calls; });
  settle();
  calls = 0;
  ends = true;
  follow("a", {1});
  EXPECT_EQ(calls, 0);
}

TEST_F(Publishing, TellsThePresentStateOnlyUntilTheSubscriptionEnds) {
  int calls = 0;
  Subscription subscription;
  subscription = publisher->observe_all([&](const AnyEvent&) {
    ++calls;
    subscription = {};
  });
  settle();
  EXPECT_EQ(calls, 1);
}

TEST_F(Publishing, TellsANewObserverOnceThatTheNodeHasDied) {
  int deaths = 0;
  const Subscription subscription = publisher->observe_all(
      [&](const AnyEvent& event) { deaths += std::holds_alternative<NodeDied>(event) ? 1 : 0; });
  publisher->on_failure({.detail = "a bad sector"});
  settle();
  EXPECT_EQ(deaths, 1);
}

// It may be a new process, which publishes another text.
TEST_F(Publishing, TellsOfALeaderThatIsElectedAgain) {
  std::vector<Term> terms;
  const Subscription subscription = publisher->observe_all([&](const AnyEvent& event) {
    if (const auto* changed = std::get_if<LeaderChanged>(&event)) terms.push_back(changed->term);
  });
  settle();
  terms.clear();
  follow("a", {1});
  publisher->set_leader_published({"a"}, "port 1");
  follow("a", {1});
  EXPECT_EQ(publisher->status().leader_published, "port 1");
  follow("a", {2});
  EXPECT_EQ(publisher->status().leader_published, "");
  EXPECT_EQ(terms, (std::vector<Term>{{1}, {2}}));
}

TEST_F(Publishing, EndsASubscriptionThatAnObserverOwns) {
  int calls = 0;
  Subscription outer = publisher->observe_all(
      [inner = publisher->observe_all([&](const AnyEvent&) { ++calls; })](const AnyEvent&) {});
  settle();
  calls = 0;
  outer = {};
  follow("a", {1});
  EXPECT_EQ(calls, 0);
}

}  // namespace
}  // namespace proa
