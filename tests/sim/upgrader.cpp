#include "tests/sim/upgrader.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "tests/sim/oracle.hpp"

namespace proa::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kUpgraderTag = 0x13000000;
enum class Version : std::uint8_t { same, newer, older };
constexpr std::array<std::uint64_t, 3> kVersionWeights = {0, 5, 1};

}  // namespace

Upgrader::Upgrader(testing::SimCluster& cluster, std::function<bool()> may_restart,
                   testing::Choices choices)
    : PeriodicInjector(cluster, {.weights = kVersionWeights, .pause_max = 8s, .tag = kUpgraderTag},
                       std::move(choices)),
      may_restart_(std::move(may_restart)),
      levels_(cluster.size(), 1) {}

void Upgrader::inject(std::size_t fault, bool enabled) {
  const std::size_t any = any_server();
  const auto oldest = static_cast<std::size_t>(std::ranges::min_element(levels_) - levels_.begin());
  const bool is_newer = static_cast<Version>(fault) == Version::newer;
  const std::size_t server = !random_.percent(30) && is_newer ? oldest : any;
  const std::uint64_t level = is_newer ? levels_[server] + 1 : levels_[server] - 1;
  if (!enabled || level == 0 || level > kLevelMax || !may_restart_()) return;
  announce(server, is_newer ? "a newer version" : "an older version");
  levels_[server] = level;
  if (cluster_.raft(server) == nullptr) return;
  cluster_.crash(server, testing::Crash::process);
  cluster_.start(server);
}

bool Upgrader::upgrade_if_too_old(std::size_t server, const Error& why) {
  if (why.code != Errc::unsupported_protocol || levels_[server] == kLevelMax) return false;
  cluster_.invariants().coverage().happened(testing::Sometimes::server_too_old);
  ++levels_[server];
  return true;
}

std::size_t Upgrader::open_futures() const {
  const Configuration& members = cluster_.invariants().members().committed;
  const auto can_do_more = [&](const Server& member) {
    const auto number = cluster_.number_of(member.id);
    return number && members.level < levels_[*number];
  };
  return std::ranges::all_of(members.servers, can_do_more) ? 1 : 0;
}

std::string Upgrader::describe_open_futures() const {
  return open_futures() > 0 ? "\n  the level that all members can do" : "";
}

}  // namespace proa::sim
