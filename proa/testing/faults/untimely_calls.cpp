#include "proa/testing/faults/untimely_calls.hpp"

#include <utility>

#include "proa/testing/sim/link_cuts.hpp"

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kUntimelyCallsTag = 0xA000000;
constexpr Duration kCutOffMax = 1s;
constexpr Duration kInstallMax = 20ms;  ///< an installation likely takes this long

}  // namespace

const char* name_of(UntimelyCall call) {
  static constexpr auto kNames = std::to_array<const char*>(
      {"no meddling", "transfer to a lagging server", "transfer to a removed server",
       "transfer to a nonvoter", "transfer to a server cut off", "snapshot asked for",
       "snapshot asked for in an install"});
  static_assert(kNames.size() == kUntimelyCalls);
  return kNames[static_cast<std::size_t>(call)];
}

UntimelyCallOptions draw_untimely_calls(Choices& random) {
  random.begin("classes");
  UntimelyCallOptions options;
  draw_weights(random, options.weights, 65, 50);
  options.pause_max = Duration{4s} * static_cast<int>(4 - random.below(3));
  return options;
}

UntimelyCalls::UntimelyCalls(SimCluster& cluster, const UntimelyCallOptions& options,
                             Choices choices)
    : PeriodicInjector(
          cluster,
          {.weights = options.weights, .pause_max = options.pause_max, .tag = kUntimelyCallsTag},
          std::move(choices)) {}

void UntimelyCalls::inject(std::size_t fault, bool enabled) {
  if (!enabled) return;
  const auto call = static_cast<UntimelyCall>(fault);
  random_.note(name_of(call));
  make(call);
}

void UntimelyCalls::make(UntimelyCall call) {
  switch (call) {
    case UntimelyCall::none:
      return;
    case UntimelyCall::transfer_to_lagging:
    case UntimelyCall::transfer_to_removed:
    case UntimelyCall::transfer_to_nonvoter:
    case UntimelyCall::transfer_cut_off:
      if (const auto leader = cluster_.leader()) transfer(call, *leader);
      return;
    case UntimelyCall::snapshot:
      return snapshot(call, any_server());
    case UntimelyCall::snapshot_while_install:
      waits_for_install_ = true;
      return;
  }
}

void UntimelyCalls::transfer(UntimelyCall call, std::size_t leader) {
  const auto to = target(call, leader);
  if (!to) return;
  if (const auto server = cluster_.number_of(*to); server && call == UntimelyCall::transfer_cut_off)
    cut_off(leader, *server);
  follow(call, leader, cluster_.raft(leader)->leadership_transfer(to));
}

/// Nothing if no server fits.
std::optional<ServerId> UntimelyCalls::target(UntimelyCall call, std::size_t leader) {
  const ServerShadow& leads = cluster_.invariants().shadow(leader);
  if (call == UntimelyCall::transfer_to_lagging) return last_of_the_voters(leads);
  const std::size_t first = any_server();
  for (std::size_t step = 0; step < cluster_.size(); ++step) {
    const std::size_t server = (first + step) % cluster_.size();
    const ServerId& id = cluster_.server(server).id;
    const bool is_member = leads.latest.is_member(id);
    const bool has_vote = leads.latest.has_vote(id);
    if (call == UntimelyCall::transfer_to_removed && !is_member) return id;
    if (call == UntimelyCall::transfer_to_nonvoter && is_member && !has_vote) return id;
    if (call == UntimelyCall::transfer_cut_off && has_vote && server != leader) return id;
  }
  if (call == UntimelyCall::transfer_to_removed) return ServerId{"unknown"};
  return std::nullopt;
}

std::optional<ServerId> UntimelyCalls::last_of_the_voters(const ServerShadow& leads) const {
  std::optional<ServerId> last;
  LogIndex least = leads.log.last();
  for (std::size_t server = 0; server < cluster_.size(); ++server) {
    const ServerShadow& shadow = cluster_.invariants().shadow(server);
    if (!leads.latest.has_vote(shadow.id) || shadow.log.last() >= least) continue;
    least = shadow.log.last();
    last = shadow.id;
  }
  return last;
}

void UntimelyCalls::cut_off(std::size_t leader, std::size_t target) {
  const bool hears_not = random_.percent(60);
  const bool is_not_heard = !hears_not || random_.percent(50);
  const auto mode = static_cast<CutMode>(random_.below(4));
  const Duration lasts = random_.up_to(kCutOffMax);
  const ServerAddress from = cluster_.server(leader).address;
  const ServerAddress to = cluster_.server(target).address;
  if (hears_not) cluster_.links().block(from, to, mode);
  if (is_not_heard) cluster_.links().block(to, from, mode);
  cluster_.scheduler().after(lasts, kUntimelyCallsTag, [this, from, to] {
    cluster_.links().unblock(from, to);
    cluster_.links().unblock(to, from);
  });
}

void UntimelyCalls::snapshot(UntimelyCall call, std::size_t server) {
  if (Raft* raft = cluster_.raft(server)) follow(call, server, raft->snapshot());
}

void UntimelyCalls::server_installs(std::size_t server) {
  if (is_suspended() || !std::exchange(waits_for_install_, false)) return;
  random_.begin("install");
  const Duration later = random_.up_to(kInstallMax);
  cluster_.scheduler().after(later, kUntimelyCallsTag, [this, server] {
    snapshot(UntimelyCall::snapshot_while_install, server);
  });
}

template <class T>
void UntimelyCalls::follow(UntimelyCall call, std::size_t at, Future<T> future) {
  cluster_.tell(Happening::fault, at, name_of(call));
  ++counters_.made[static_cast<std::size_t>(call)];
  open_.follow(
      {.at = at, .what = name_of(call)}, std::move(future),
      [this](const Result<T>& result) { ++(result ? counters_.succeeded : counters_.refused); });
}

}  // namespace proa::testing
