#include <cstdio>
#include <utility>

#include "proa/testing/cluster.hpp"
#include "proa/testing/replay/play.hpp"
#include "proa/testing/replay/replay_options.hpp"
#include "proa/testing/replay/seed_on_crash.hpp"

namespace proa::testing {
namespace {

void add(const ClusterFacts& facts, ClusterFacts& into) {
  into.events += facts.events;
  into.simulated += facts.simulated;
  into.acknowledged += facts.acknowledged;
  into.reads += facts.reads;
  into.elections += facts.elections;
  into.crashes += facts.crashes;
  into.snapshots += facts.snapshots;
  into.restores += facts.restores;
  into.states_compared += facts.states_compared;
}

void say(const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); }

/// Runs the seeds or the tape that the caller or the environment names.
class Explorer {
 public:
  using MakeWorkload = std::function<std::unique_ptr<Workload>()>;
  Explorer(ClusterOptions options, const MakeWorkload& make_workload)
      : options_(std::move(options)), make_workload_(make_workload), asked_(replay_options()) {
    options_.tell_everything = options_.tell_everything || asked_.trace;
  }

  Exploration run(Seeds seeds) {
    if (!asked_.refusal.empty()) return {.finding = Finding{.what = asked_.refusal}};
    if (!asked_.tape.empty()) {
      play_file();
      return std::move(exploration_);
    }
    if (asked_.seed) seeds = {.first = *asked_.seed, .count = 1};
    while (exploration_.seeds < seeds.count && !exploration_.finding)
      run_seed(seeds.first + exploration_.seeds, {}, asked_.seed.has_value());
    if (exploration_.finding && asked_.shrink_attempts > 0) shrink(*exploration_.finding);
    return std::move(exploration_);
  }

 private:
  void run_seed(std::uint64_t seed, Playback playback, bool is_told) {
    const SeedOnCrash on_crash{seed};
    ClusterOptions options = options_;
    if (is_told) options.tell = &say;
    const std::unique_ptr<Workload> workload = make_workload_();
    Cluster cluster{*workload, std::move(options), seed, playback};
    exploration_.finding = cluster.run();
    add(cluster.facts(), exploration_.facts);
    ++exploration_.seeds;
  }

  void play_file() {
    const auto file = load_tape(asked_.tape);
    if (!file) {
      exploration_.finding = {.what = to_string(file.error()),
                              .replay = replay_command(asked_.tape)};
      return;
    }
    TapeDeck deck{file->tape};
    run_seed(file->seed, {.deck = &deck}, true);
    if (exploration_.finding) exploration_.finding->replay = replay_command(asked_.tape);
  }

  Played play(TapeDeck deck, std::uint64_t seed, const PlayLimits& limits) const {
    return play_in_child(deck, limits, [&] {
      const std::unique_ptr<Workload> workload = make_workload_();
      Cluster cluster{
          *workload,
          options_,
          seed,
          {.deck = &deck, .stop_after = limits.stop_after, .events_max = limits.events_max}};
      const std::optional<Finding> finding = cluster.run();
      const ClusterFacts facts = cluster.facts();
      return RunEnd{.violation = finding ? finding->what : "",
                    .simulated = facts.simulated,
                    .events = facts.events};
    });
  }

  /// Replaces the finding by the smallest one that breaks the same rule.
  void shrink(Finding& finding) {
    Shrinker shrinker{[&](const Tape& tape, const PlayLimits& limits) {
                        return play(TapeDeck{tape}, finding.seed, limits);
                      },
                      {.attempts_max = asked_.shrink_attempts, .tell = &say}};
    say("shrinking seed " + std::to_string(finding.seed) + ": " + finding.what);
    Played again = play(TapeDeck{}, finding.seed, {});
    if (rule_of(again.violation) != rule_of(finding.what)) {
      return say("not shrunk: a second run of the seed does not break this rule");
    }
    Played best = shrinker.shrink(std::move(again));
    const std::string path = "proa-" + std::to_string(finding.seed) + ".tape";
    finding.at = Instant{best.simulated};
    finding.what = best.violation;
    const TapeFile file{
        .seed = finding.seed, .rule = rule_of(best.violation), .tape = std::move(best.recorded)};
    const auto saved = save_text(path, to_text(file));
    if (saved) finding.replay = replay_command(path);
    if (!saved) say(to_string(saved.error()));
  }

  ClusterOptions options_;
  const MakeWorkload& make_workload_;
  ReplayOptions asked_;
  Exploration exploration_;
};

}  // namespace

std::string to_string(const Finding& finding) {
  if (finding.replay.empty()) return finding.what;
  return "seed " + std::to_string(finding.seed) + " after " +
         proa::to_string(finding.at.since_start) + ": " + finding.what +
         "\n  replay: " + finding.replay;
}

std::string to_string(const Exploration& exploration) {
  if (exploration.seeds == 0 && exploration.finding) return to_string(*exploration.finding);
  const ClusterFacts& facts = exploration.facts;
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(facts.simulated).count();
  std::string text =
      std::to_string(exploration.seeds) + " seeds, " + std::to_string(seconds) +
      " simulated seconds: " + std::to_string(facts.acknowledged) + " commands acknowledged, " +
      std::to_string(facts.reads) + " reads, " + std::to_string(facts.elections) + " elections, " +
      std::to_string(facts.crashes) + " crashes, " + std::to_string(facts.snapshots) +
      " snapshots taken and " + std::to_string(facts.restores) + " restored, " +
      std::to_string(facts.states_compared) + " states compared\n";
  if (facts.states_compared == 0 && !exploration.finding) {
    text +=
        "no two states were compared: see Workload::state_of, and check that there were enough "
        "commands; ";
  }
  return text + (exploration.finding ? to_string(*exploration.finding) : "found nothing");
}

Exploration explore(const ClusterOptions& options, Seeds seeds,
                    const std::function<std::unique_ptr<Workload>()>& make_workload) {
  if (options.servers == 0) {
    return {.finding = Finding{.what = "ClusterOptions::servers is 0; a cluster needs at least 1"}};
  }
  return Explorer{options, make_workload}.run(seeds);
}

}  // namespace proa::testing
