// The simulator finds mistakes in state machines. Each test makes one mistake, and the same state
// machine without it passes.

#include "proa/testing/cluster.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>
#include <utility>

#include "proa/port/value_fsm.hpp"
#include "proa/testing/watched_fsm.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

/// Adds up numbers. The sum is the state.
struct Numbers : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& last, const Committed& entry) override {
    return last += as_int64(entry.command).value_or(0);
  }
};

template <class F>
struct Asks : Workload {
  std::shared_ptr<Fsm> make_fsm() override { return std::make_shared<F>(); }
  SharedBytes next_command(Choices& random) override {
    return bytes_of(static_cast<std::int64_t>(1 + random.below(9)));
  }
};

template <class F>
std::string found_by(Preset preset, std::uint64_t seeds) {
  const Exploration explored = explore<Asks<F>>({.preset = preset}, {.count = seeds});
  return explored.finding ? explored.finding->what : "";
}

struct EveryPreset : ::testing::TestWithParam<Preset> {};

TEST_P(EveryPreset, FindsNothingInAStateMachineWithoutMistakes) {
  const Exploration explored = explore<Asks<Numbers>>({.preset = GetParam()}, {.count = 15});
  EXPECT_FALSE(explored.finding) << to_string(explored);
  EXPECT_EQ(explored.seeds, 15U);
}

TEST_P(EveryPreset, ReachesEnoughEvents) {
  const ClusterFacts facts =
      explore<Asks<Numbers>>({.preset = GetParam()}, {.first = 100, .count = 5}).facts;
  EXPECT_GE(facts.acknowledged, 500U);
  EXPECT_GT(facts.reads, 0U);
  EXPECT_GE(facts.simulated, 100s);
  EXPECT_GE(facts.elections, 10U);  // each seed has one, and one after the restart
  EXPECT_GE(facts.crashes, 15U);    // in the final restarts
  EXPECT_GT(facts.snapshots, 0U);
  EXPECT_GT(facts.restores, 0U);
  EXPECT_GT(facts.states_compared, 100U);
}

INSTANTIATE_TEST_SUITE_P(Presets, EveryPreset,
                         ::testing::Values(Preset::calm, Preset::flaky_network, Preset::dying_disks,
                                           Preset::everything));

TEST(Preset, DecidesWhatBreaks) {
  const auto crashes = [](Preset preset) {
    return explore<Asks<Numbers>>({.preset = preset}, {.count = 1}).facts.crashes;
  };
  const std::uint64_t of_the_restart = 3;
  EXPECT_EQ(crashes(Preset::calm), of_the_restart);
  EXPECT_EQ(crashes(Preset::flaky_network), of_the_restart);
  EXPECT_GT(crashes(Preset::dying_disks), of_the_restart);
}

TEST(Cluster, MayHaveOneServer) {
  for (const Preset preset : {Preset::flaky_network, Preset::everything}) {
    const auto explored = explore<Asks<Numbers>>({.preset = preset, .servers = 1}, {.count = 10});
    EXPECT_FALSE(explored.finding) << to_string(explored);
  }
}

TEST(Explore, RefusesAClusterWithoutServers) {
  EXPECT_EQ(to_string(explore<Asks<Numbers>>({.servers = 0})),
            "ClusterOptions::servers is 0; a cluster needs at least 1");
}

TEST(Cluster, FindsNothingWithUnusualSettings) {
  std::array<Config, 3> configs;
  configs[0].restore_committed_logs = true;
  configs[1].no_snapshot_restore_on_start = true;
  configs[2].forward_to_leader = true;
  configs[2].leader_wait = 10min;
  for (Config& config : configs) {
    config.heartbeat_timeout = config.election_timeout = 200ms;
    config.leader_lease_timeout = 100ms;
    config.snapshot_threshold = 20;
    config.snapshot_interval = 1s;
    const Exploration explored = explore<Asks<Numbers>>({.config = config}, {.count = 5});
    EXPECT_FALSE(explored.finding) << to_string(explored);
    EXPECT_GT(explored.facts.restores, 0U);
  }
}

TEST(Cluster, SettlesWithTheLargestLeaderWait) {
  Config config;
  config.forward_to_leader = true;
  config.leader_wait = Duration::max();
  const auto explored =
      explore<Asks<Numbers>>({.preset = Preset::flaky_network, .config = config}, {.count = 2});
  EXPECT_FALSE(explored.finding) << to_string(explored);
}

TEST(Cluster, IsTheSameTwiceWithOneSeed) {
  const auto events = [](std::uint64_t seed) {
    Asks<Numbers> workload;
    Cluster cluster{workload, {}, seed};
    EXPECT_FALSE(cluster.run());
    return std::pair{cluster.facts().events, cluster.now()};
  };
  EXPECT_EQ(events(7), events(7));
  EXPECT_NE(events(7), events(8));
}

/// Keeps the last number outside the value, so snapshots miss it.
struct Forgetful : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& value, const Committed&) override { return value = ++last_; }
  std::int64_t last_ = 0;
};

TEST(Cluster, FindsAStateThatIsNotInTheSnapshot) {
  EXPECT_NE(found_by<Forgetful>(Preset::calm, 20).find("replicas differ"), std::string::npos);
  EXPECT_NE(found_by<Forgetful>(Preset::everything, 20).find("replicas differ"), std::string::npos);
}

/// All state machines of the process draw from one source, like a clock.
struct Random9 : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& value, const Committed&) override { return value = ++drawn; }
  static std::int64_t drawn;
};
std::int64_t Random9::drawn = 0;

TEST(Cluster, FindsAStateThatComesFromOutside) {
  EXPECT_NE(found_by<Random9>(Preset::calm, 1).find("replicas differ"), std::string::npos);
}

/// A state machine over a string, written out by hand, with room for mistakes.
struct Text : Fsm {
  void apply(std::span<const Committed> batch, Responses& responses) override {
    for (std::size_t i = 0; i < batch.size(); ++i) {
      text += static_cast<char>('0' + as_int64(batch[i].command).value_or(0));
      if (text.size() > 40) text.erase(0, 20);
      if (responses.wanted(i)) responses.set(i, text);
    }
  }
  struct Copy : Snapshot {
    explicit Copy(std::string copied) : text(std::move(copied)) {}
    Result<void> write_to(SnapshotSink& sink) override { return sink.write(view_of(text)); }
    std::string text;
  };
  Result<std::unique_ptr<Snapshot>> snapshot() override { return std::make_unique<Copy>(text); }
  Result<void> restore(ByteSource& source) override {
    std::array<std::byte, 64> buffer;
    PROA_TRY(const std::size_t size, source.read(buffer));
    text = std::string{text_of(ByteView{buffer}.first(size))};
    return {};
  }
  std::string text = {};
};

TEST(Cluster, FindsNothingInAStateMachineWrittenByHand) {
  EXPECT_EQ(found_by<Text>(Preset::everything, 15), "");
}

struct CountsBatches : Text {
  void apply(std::span<const Committed> batch, Responses& responses) override {
    Text::apply(batch, responses);
    text += '|';
  }
};

TEST(Cluster, FindsAStateThatDependsOnHowCommandsAreBundled) {
  EXPECT_NE(found_by<CountsBatches>(Preset::calm, 20).find("replicas differ"), std::string::npos);
}

/// Writes the snapshot from the current state, not from a copy.
struct LiveSnapshot : Text {
  struct Reference : Snapshot {
    explicit Reference(const std::string& of) : text(of) {}
    Result<void> write_to(SnapshotSink& sink) override {
      PROA_TRY(sink.write(view_of(text).first(text.size() / 2)));
      return sink.write(view_of(text).subspan(text.size() / 2));
    }
    const std::string& text;
  };
  Result<std::unique_ptr<Snapshot>> snapshot() override {
    return std::make_unique<Reference>(text);
  }
};

// Commands wait until write_to has returned.
TEST(Cluster, FindsNothingInASnapshotThatIsNoCopy) {
  EXPECT_EQ(found_by<LiveSnapshot>(Preset::calm, 20), "");
}

struct KeepsMembers : Text {
  void configuration_committed(LogIndex, const Configuration& configuration) override {
    text.replace(0, 1, std::to_string(configuration.servers.size()));
  }
};

TEST(Cluster, FindsNothingInAStateThatDependsOnTheConfigurations) {
  EXPECT_EQ(found_by<KeepsMembers>(Preset::everything, 10), "");
}

/// Keeps the highest index that it has seen, also in a restore. Only an earlier state shows that.
struct KeepsItsState : Text {
  void apply(std::span<const Committed> batch, Responses&) override {
    text = std::to_string(1'000'000 + batch.back().index.value);
  }
  Result<void> restore(ByteSource& source) override {
    const std::string before = text;
    PROA_TRY(Text::restore(source));
    text = std::max(text, before);
    return {};
  }
};

TEST(Cluster, FindsARestoreThatKeepsTheOldState) {
  EXPECT_NE(found_by<KeepsItsState>(Preset::calm, 3).find("does not replace the whole state"),
            std::string::npos);
}

template <bool kUsesFirstPiece>
struct DetectsDamage : Text {
  bool restore_detects_damage() const override { return true; }
  Result<void> restore(ByteSource& source) override {
    if (!kUsesFirstPiece) return Text::restore(source);
    std::vector<std::byte> piece(1 << 16);
    PROA_TRY(const std::size_t count, source.read(piece));
    text = text_of(ByteView{piece}.first(count));
    PROA_TRY(source.read(piece));  // the end
    return {};
  }
};

TEST(Cluster, FindsAFailedRestoreThatChangesTheStateAgainstItsPromise) {
  EXPECT_EQ(found_by<DetectsDamage<false>>(Preset::calm, 3), "");
  EXPECT_NE(found_by<DetectsDamage<true>>(Preset::calm, 3).find("after damage"), std::string::npos);
}

struct NeedsTheIndex : Text {
  Result<void> restore(ByteSource&) override { return fail(Errc::corrupt, "without an index"); }
  Result<void> restore(ByteSource& source, LogIndex) override { return Text::restore(source); }
};

TEST(Cluster, RestoresWithAnIndexAsAServerDoes) {
  EXPECT_EQ(found_by<NeedsTheIndex>(Preset::calm, 3), "");
}

struct TakesShortBatches : Text {
  void apply(std::span<const Committed> batch, Responses& responses) override {
    Text::apply(batch.first(std::min<std::size_t>(batch.size(), 32)), responses);
  }
};

TEST(Cluster, FindsAMistakeInLargeBatches) {
  EXPECT_TRUE(found_by<TakesShortBatches>(Preset::everything, 20).starts_with("replicas differ"));
}

struct NullSnapshots : Text {
  Result<std::unique_ptr<Snapshot>> snapshot() override { return std::unique_ptr<Snapshot>{}; }
};

TEST(Cluster, FindsASnapshotThatIsANullPointer) {
  EXPECT_TRUE(found_by<NullSnapshots>(Preset::calm, 5).ends_with("returned a null pointer"));
}

struct RefusesItsOwn : Text {
  Result<void> restore(ByteSource& source) override {
    PROA_TRY(Text::restore(source));
    if (text.size() > 20) return fail(Errc::corrupt, "that long it never was");
    return {};
  }
};

// If a snapshot cannot be read to its end, the server restores the state that it had before.
TEST(Cluster, ComparesAStateThatWasPutBackAtItsOwnIndex) {
  struct Once final : ByteSource {
    Result<std::size_t> read(std::span<std::byte> buffer) override {
      std::ranges::copy(view_of(text), buffer.begin());
      return std::exchange(text, {}).size();
    }
    std::string text = {};
  };
  std::string found;
  const auto violated = [&](const std::string& what) { found += what; };
  Asks<Text> workload;
  CommandChecker commands([](AttemptId) { return std::string(); }, violated);
  Replicas replicas(workload, commands, {.servers = 2}, violated);
  const auto server = [&](std::size_t number) {
    return WatchedFsm(workload.make_fsm(),
                      {number, commands, replicas, [] { return LogIndex{2}; }, violated});
  };
  const auto restore = [](WatchedFsm& fsm, const char* text, LogIndex last) {
    Once source;
    source.text = text;
    ASSERT_TRUE(fsm.restore(source, last));
  };
  commands.applied({}, LogIndex{1});
  commands.applied({}, LogIndex{2});
  WatchedFsm leader = server(0);
  WatchedFsm follower = server(1);
  restore(leader, "12", LogIndex{2});
  restore(follower, "1", LogIndex{1});
  EXPECT_EQ(found, "");
  EXPECT_EQ(follower.last_command(), LogIndex{1});
  restore(follower, "7", LogIndex{1});
  EXPECT_NE(found.find("replicas differ: after the command at 1"), std::string::npos);
}

TEST(Cluster, FindsASnapshotThatCannotBeRestored) {
  EXPECT_NE(found_by<RefusesItsOwn>(Preset::calm, 20).find("that long it never was"),
            std::string::npos);
}

struct WithoutSnapshots : Text {
  Result<std::unique_ptr<Snapshot>> snapshot() override {
    return fail(Errc::nothing_new_to_snapshot, "this one takes none");
  }
};

TEST(Cluster, ComparesNoStatesWithoutADescription) {
  const Exploration explored = explore<Asks<WithoutSnapshots>>({}, {.count = 3});
  EXPECT_FALSE(explored.finding) << to_string(explored);
  EXPECT_EQ(explored.facts.states_compared, 0U);
  EXPECT_NE(to_string(explored).find("see Workload::state_of"), std::string::npos);
}

struct Described : Asks<WithoutSnapshots> {
  std::optional<std::string> state_of(const Fsm& fsm) override {
    return static_cast<const WithoutSnapshots&>(fsm).text;
  }
};

TEST(Cluster, ComparesTheStatesThatTheWorkloadDescribes) {
  const Exploration explored = explore<Described>({}, {.first = 25, .count = 3});
  EXPECT_FALSE(explored.finding) << to_string(explored);
  EXPECT_GT(explored.facts.states_compared, 100U);
}

struct Suspicious : Asks<Numbers> {
  std::string check_answer(ByteView command, const Applied& answer) override {
    const auto total = std::any_cast<std::int64_t>(answer.response);
    return total < 300 ? "" : describe(command) + " made it " + std::to_string(total);
  }
  std::string describe(ByteView command) const override {
    return "add " + std::to_string(as_int64(command).value_or(0));
  }
};

TEST(Workload, IsAskedAboutEveryAnswer) {
  const Exploration explored = explore<Suspicious>({.preset = Preset::calm});
  ASSERT_TRUE(explored.finding);
  EXPECT_TRUE(explored.finding->what.starts_with("check_answer: add ")) << to_string(explored);
}

struct Throwing : Asks<Numbers> {
  std::string check_answer(ByteView, const Applied& answer) override {
    return std::any_cast<std::string>(answer.response);
  }
};

TEST(Workload, WhoseCheckThrowsGetsAFinding) {
  const Exploration explored = explore<Throwing>({.preset = Preset::calm});
  ASSERT_TRUE(explored.finding);
  EXPECT_TRUE(explored.finding->what.starts_with("check_answer: it threw")) << to_string(explored);
}

struct Watchful : Asks<Numbers> {
  std::string check_always(const Cluster& cluster) override {
    for (std::size_t server = 0; server < cluster.size(); ++server) {
      const auto* numbers = cluster.fsm<Numbers>(server);
      if (numbers != nullptr && numbers->value() >= 300) {
        return "s" + std::to_string(server + 1) + " counts to " + std::to_string(numbers->value());
      }
    }
    return "";
  }
};

TEST(Workload, IsAskedAfterEveryEvent) {
  const Exploration explored = explore<Watchful>({.preset = Preset::calm});
  ASSERT_TRUE(explored.finding);
  EXPECT_TRUE(explored.finding->what.starts_with("check_always: s")) << to_string(explored);
  EXPECT_LT(explored.finding->at.since_start, 20s);
}

struct Final : Asks<Numbers> {
  std::string check_quiet(const Cluster& cluster) override {
    ++asked;
    for (std::size_t server = 0; server < cluster.size(); ++server) {
      const bool lags = cluster.applied(server) != cluster.applied(cluster.leader().value());
      if (lags && cluster.is_member(server)) return "a member lags behind";
      has_seen_a_spare = has_seen_a_spare || lags;
    }
    return asked == 2 && has_seen_a_spare ? "asked twice" : "";
  }
  int asked = 0;
  bool has_seen_a_spare = false;
};

TEST(Workload, IsAskedWhenAllIsQuietBeforeAndAfterTheRestart) {
  const Exploration explored = explore<Final>();
  ASSERT_TRUE(explored.finding);
  EXPECT_EQ(explored.finding->what, "check_quiet, after a restart: asked twice");
}

TEST(Explore, StopsAtTheFirstFindingAndSaysHowToSeeItAgain) {
  const Exploration explored = explore<Watchful>({.preset = Preset::calm}, {.first = 5});
  ASSERT_TRUE(explored.finding);
  EXPECT_EQ(explored.seeds, 1U);
  EXPECT_EQ(explored.finding->seed, 5U);
  EXPECT_TRUE(explored.finding->replay.starts_with("PROA_SEED=5 ")) << explored.finding->replay;
  EXPECT_NE(explored.finding->replay.find("testing_test"), std::string::npos);
}

TEST(Explore, RunsTheSeedThatTheEnvironmentNamesAndTellsWhatHappens) {
  const Exploration first = explore<Watchful>({}, {.first = 5});
  ASSERT_TRUE(first.finding);
  ::setenv("PROA_SEED", "5", 1);
  ::testing::internal::CaptureStderr();
  const Exploration again = explore<Watchful>();
  ::unsetenv("PROA_SEED");
  const std::string told = ::testing::internal::GetCapturedStderr();
  ASSERT_TRUE(again.finding);
  EXPECT_EQ(to_string(*again.finding), to_string(*first.finding));
  EXPECT_NE(told.find("LEADS"), std::string::npos) << told;
  EXPECT_NE(told.find("FAULT"), std::string::npos) << told;
}

// The written tape breaks the same rule again.
TEST(Explore, MakesAFindingSmallerIfTheEnvironmentAsksForIt) {
  ::setenv("PROA_SHRINK", "40", 1);
  ::testing::internal::CaptureStderr();
  const Exploration shrunk = explore<Asks<Forgetful>>({.preset = Preset::dying_disks});
  ::unsetenv("PROA_SHRINK");
  ASSERT_TRUE(shrunk.finding);
  EXPECT_TRUE(shrunk.finding->what.starts_with("replicas differ: ")) << to_string(shrunk);
  const std::string tape = "proa-" + std::to_string(shrunk.finding->seed) + ".tape";
  EXPECT_TRUE(shrunk.finding->replay.starts_with("PROA_TAPE=" + tape)) << shrunk.finding->replay;

  ::setenv("PROA_TAPE", tape.c_str(), 1);
  const Exploration again = explore<Asks<Forgetful>>({.preset = Preset::dying_disks});
  ::unsetenv("PROA_TAPE");
  ::testing::internal::GetCapturedStderr();
  std::remove(tape.c_str());
  ASSERT_TRUE(again.finding);
  EXPECT_EQ(again.finding->what, shrunk.finding->what);
}

TEST(Explore, SaysThatATapeCannotBeRead) {
  ::setenv("PROA_TAPE", "no-such.tape", 1);
  const Exploration explored = explore<Asks<Numbers>>();
  ::unsetenv("PROA_TAPE");
  ASSERT_TRUE(explored.finding);
  EXPECT_NE(explored.finding->what.find("cannot read no-such.tape"), std::string::npos);
}

}  // namespace
}  // namespace proa::testing
