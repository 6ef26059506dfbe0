#include "tests/sim/state_faults.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "tests/sim/oracle.hpp"

namespace proa::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kStateFaultsTag = 0x14000000;
enum class StateTrouble : std::uint8_t { none, verify, wrong_state };
constexpr std::array<std::uint64_t, 3> kStateTroubleWeights = {0, 2, 1};

}  // namespace

StateFaults::StateFaults(testing::SimCluster& cluster, std::optional<std::size_t> victim,
                         testing::Choices choices)
    : PeriodicInjector(cluster,
                       {.weights = kStateTroubleWeights, .pause_max = 6s, .tag = kStateFaultsTag},
                       std::move(choices)),
      victim_(victim),
      open_(cluster) {}

void StateFaults::inject(std::size_t fault, bool enabled) {
  const std::size_t any = any_server();
  const std::size_t server = random_.percent(20) ? any : cluster_.leader().value_or(any);
  if (!enabled) return;
  if (static_cast<StateTrouble>(fault) == StateTrouble::verify) {
    if (cluster_.raft(server) == nullptr) return;
    announce(server, "verify");
    return open_.follow({.at = server, .what = "verify_state"},
                        cluster_.raft(server)->verify_state(), [](const Result<LogIndex>&) {});
  }
  if (!victim_ || cluster_.raft(*victim_) == nullptr) return;
  announce(*victim_, "its state goes wrong");
  cluster_.invariants().state_went_wrong(*victim_);
  static_cast<AppendFsm*>(cluster_.fsm(*victim_))->go_wrong();
}

bool StateFaults::is_owed_a_state() const {
  if (!victim_ || cluster_.raft(*victim_) == nullptr) return false;
  const Configuration& members = cluster_.invariants().members().latest;
  const auto others = std::ranges::count_if(members.servers, [&](const Server& member) {
    return members.has_vote(member.id) &&
           cluster_.number_of(member.id).value_or(*victim_) != victim_;
  });
  return members.is_member(cluster_.server(*victim_).id) &&
         std::cmp_greater_equal(others, members.quorum()) &&
         static_cast<const AppendFsm*>(cluster_.fsm(*victim_))->is_wrong();
}

std::string StateFaults::describe_open_futures() const {
  return open_.describe() + (is_owed_a_state() ? "\n  the repair of a wrong state" : "");
}

}  // namespace proa::sim
