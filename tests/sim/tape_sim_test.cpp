#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "tests/mutants/mutant.hpp"
#include "tests/sim/replay.hpp"

namespace proa::sim {
namespace {

using namespace std::chrono_literals;
using testing::Played;
using testing::Tape;
using testing::TapeDeck;

constexpr Duration kShort = 12s;  ///< simulated: enough for elections, crashes and cuts

// Goal: a tape repeats a run. Method: run a seed without a deck, recorded, and from the text of its
// tape. The hash over all events must be the same.
TEST(Tape, OfASeedRepeatsEveryEvent) {
  for (const std::uint64_t seed : {3U, 8U}) {
    TapeDeck recorder;
    const SeedReport recorded = run_seed({.seed = seed, .deck = &recorder, .stop_after = kShort});
    EXPECT_EQ(run_seed({.seed = seed, .stop_after = kShort}).trace_hash, recorded.trace_hash);

    const auto file =
        testing::parse_tape(testing::to_text({.seed = seed, .tape = recorder.recorded()}));
    ASSERT_TRUE(file) << file.error().detail;
    TapeDeck player{file->tape};
    const SeedReport played = run_seed({.seed = file->seed, .deck = &player, .stop_after = kShort});
    EXPECT_EQ(played.trace_hash, recorded.trace_hash);
    EXPECT_EQ(played.events, recorded.events);
  }
}

// The totals of a campaign require only events that nearly every seed has.
TEST(SomeSeeds, InterruptRestoresAndRepeatThem) {
  RestorerCounters sum;
  for (std::uint64_t seed = 1; seed <= 200 && (sum.interrupted == 0 || sum.repeated == 0); ++seed) {
    if (!draw_plan(seed, nullptr).restores.are_interrupted) continue;
    const SeedReport report = run_seed({.seed = seed});
    EXPECT_EQ(report.violation, std::nullopt) << "seed " << seed;
    sum.interrupted += report.restores.interrupted;
    sum.repeated += report.restores.repeated;
  }
  EXPECT_GT(sum.interrupted, 0U);
  EXPECT_GT(sum.repeated, 0U);
}

// All decisions are 0, the mildest choice: no server crashes.
TEST(Tape, ThatIsEmptyHasNoFaults) {
  TapeDeck player{Tape{}};
  const SeedReport report = run_seed({.seed = 1, .deck = &player});
  EXPECT_EQ(report.violation, std::nullopt);
  EXPECT_EQ(report.crashes_under_fire, 0U);
  EXPECT_EQ(report.network.lost, 0U);
  EXPECT_GT(report.acknowledged, 0U);
}

// Without a draw on the tape each client picks s1, which the forced recovery has left out.
TEST(Tape, LetsClientsFindTheLeaderOnceAllFaultsEnd) {
  const auto file = testing::parse_tape(
      "proa tape 1\n"
      "seed 45001592\n"
      "0.000000 | campaign slices under fire | 0 | 46\n"
      "0.000000 | plan config | 0 | 0 0 0 0 0 0 0 2 1\n"
      "2.000000 | nemesis strike | 2 | 374049722 6 | leave behind\n"
      "3.625950 | nemesis strike | 4 | 48648931 20 | recover\n");
  ASSERT_TRUE(file) << file.error().detail;
  EXPECT_EQ(play(file->seed, file->tape, {}).violation, "");
}

// The leader loses the folder of its snapshots between storing a backup and restoring it.
TEST(SomeSeeds, StopALeaderThatLosesTheSnapshotOfItsRestore) {
  EXPECT_EQ(run_seed({.seed = 488074307, .stop_after = kShort}).violation, std::nullopt);
}

TEST(Journal, ChangesNothing) {
  testing::Journal journal{100};
  const SeedReport told = run_seed({.seed = 5, .journal = &journal, .stop_after = kShort});
  EXPECT_EQ(run_seed({.seed = 5, .stop_after = kShort}).trace_hash, told.trace_hash);
  EXPECT_EQ(journal.newest().size(), 100U);
}

// Goal: shrinking a real run keeps the failure and removes everything else. Method: two crashes
// break an invented rule. Of a hundred thousand decisions only a few remain.
TEST(Shrinker, MakesAPlantedFailureOfARealRunSmaller) {
  constexpr std::uint64_t kSeed = 3;
  const auto planted = [](const SeedReport& report) -> std::string {
    return report.crashes_under_fire >= 2 ? "planted: two crashes" : "";
  };
  const auto run = [&](TapeDeck& deck) {
    const SeedReport report = run_seed({.seed = kSeed, .deck = &deck, .stop_after = kShort});
    return Played{.violation = planted(report),
                  .recorded = deck.recorded(),
                  .simulated = report.simulated,
                  .events = report.events};
  };
  TapeDeck recorder;
  const Played failing = run(recorder);
  ASSERT_EQ(failing.violation, "planted: two crashes");
  const auto before = testing::size_of(failing.recorded, {});
  ASSERT_GT(before.spans, 1000U);

  testing::Shrinker shrinker{[&](const Tape& tape, const testing::PlayLimits&) {
                               TapeDeck deck{tape};
                               return run(deck);
                             },
                             {.attempts_max = 50}};
  const Played smallest = shrinker.shrink(failing);
  EXPECT_EQ(smallest.violation, "planted: two crashes");
  EXPECT_LE(testing::size_of(smallest.recorded, {}).spans, 20U);
}

std::vector<std::filesystem::path> stored_tapes() {
  std::vector<std::filesystem::path> paths;
  for (const auto& entry : std::filesystem::directory_iterator(PROA_TAPES))
    paths.push_back(entry.path());
  std::sort(paths.begin(), paths.end());
  return paths;
}

// Goal: known bugs stay findable with a run that people can read. Method: each stored tape is the
// smallest one that broke a rule with its mutant. With the mutant the same rule breaks, without it
// none does.
TEST(StoredTapes, FindTheirMutantAndNothingWithoutIt) {
  const auto paths = stored_tapes();
  EXPECT_GE(paths.size(), 2U);
  for (const auto& path : paths) {
    SCOPED_TRACE(path.string() + ": sim_campaign --tape " + path.string() + " --trace");
    const auto file = load_tape(path.string());
    ASSERT_TRUE(file) << file.error().detail;
    EXPECT_EQ(play(file->seed, file->tape, {}).violation, "");
#if PROA_MUTANTS
    choose_mutant(file->mutant);
    const Played played = play(file->seed, file->tape, {});
    choose_mutant("");
    EXPECT_EQ(testing::rule_of(played.violation), file->rule)
        << "a change has moved the events that this tape needs; record it again: sim_campaign "
           "--seeds 500 --mutant '"
        << file->mutant << "'";
#endif
  }
}

}  // namespace
}  // namespace proa::sim
