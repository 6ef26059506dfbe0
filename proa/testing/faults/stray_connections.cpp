#include "proa/testing/faults/stray_connections.hpp"

#include <array>

#include "proa/testing/sim/sim_streams.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kStraysTag = 0xd000000;
constexpr Duration kStrayLastsMax = 2s;
constexpr Duration kOld = 1min;

std::array<std::uint64_t, 2> weights(bool works) { return {0, works ? 1U : 0U}; }

}  // namespace

StrayOptions draw_strays(Choices& random) {
  random.begin("strays");
  StrayOptions options;
  options.works = random.percent(35);
  options.pause_max = Duration{2s} * static_cast<int>(4 - random.below(4));
  return options;
}

StrayConnections::StrayConnections(SimCluster& cluster, const StrayOptions& options,
                                   Choices choices)
    : PeriodicInjector(
          cluster,
          {.weights = weights(options.works), .pause_max = options.pause_max, .tag = kStraysTag},
          std::move(choices)) {
  if (options.works) cluster.streams().keep_beginnings();
}

void StrayConnections::inject(std::size_t /*fault*/, bool enabled) {
  const std::uint64_t number = random_.below(SimStreams::kBeginningsMax);
  const Duration lasts = random_.up_to(kStrayLastsMax);
  const auto& beginnings = cluster_.streams().beginnings();
  if (!enabled || beginnings.empty()) return;
  // A copy, because the newest may still grow and the oldest may be replaced.
  const SimStreams::Beginning beginning = *beginnings[number % beginnings.size()];
  if (beginning.bytes.empty()) return;
  const Duration age = cluster_.scheduler().now() - beginning.at;
  announce(kNoServer, "stray connection");
  cluster_.tell(Happening::fault, kNoServer,
                "of " + beginning.from.value + " to " + beginning.to.value + ", " +
                    proa::to_string(age) + " old, " + std::to_string(beginning.bytes.size()) +
                    " bytes");
  if (!cluster_.streams().begin_again(beginning, lasts)) return;
  ++made_;
  if (age < kOld) return;
  cluster_.invariants().coverage().happened(Sometimes::old_connection_began_again);
}

}  // namespace proa::testing
