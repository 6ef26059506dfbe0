#include "tests/redis/campaign_machines.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "tests/redis/campaign_faults.hpp"

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using testing::DiskFault;

constexpr std::uint32_t kMachineTag = 0x7000003;
constexpr Duration kMachineFaultEvery = 1s;
constexpr Duration kLastsMax = 3s;
constexpr Duration kDownMax = 1s;
constexpr Duration kExitMax = 5ms;      ///< from the end of Raft to that of the process
constexpr Duration kClientsLimit = 5s;  ///< half of --stop-timeout
constexpr Duration kStopLimit = 25s;    ///< far more than all other faults can delay a stop
constexpr Duration kTaskMax = 100ms;
constexpr std::uint64_t kSlowerMax = 300;
constexpr std::uint64_t kOperationsAheadMax = 8;
constexpr std::uint64_t kRoomLeftMax = 128 << 10;
constexpr std::array kFailures = {DiskFault::Kind::io_error, DiskFault::Kind::sync_error,
                                  DiskFault::Kind::read_error};
constexpr std::array kLanes = {Lane::log, Lane::reader, Lane::fsm, Lane::snapshot};

}  // namespace

CampaignMachines::CampaignMachines(testing::SimCluster& cluster, Random& random,
                                   CampaignTally& tally, std::shared_ptr<const RedisServers> redis)
    : cluster_(cluster),
      random_(random),
      tally_(tally),
      redis_(std::move(redis)),
      stops_(cluster.size()),
      failed_(cluster.size()) {}

void CampaignMachines::start() {
  cluster_.on_disk_fault([this](std::size_t server, DiskFault::Kind) {
    failed_[server] = cluster_.incarnation(server);
  });
  const auto has_reason = [this](std::size_t server, const Error& why) {
    return why.code == Errc::io_error && failed_[server] == cluster_.incarnation(server);
  };
  cluster_.on_death([this, has_reason](std::size_t server, const Error& why) {
    if (!has_reason(server, why))
      cluster_.invariants().violated("a node stops for a reason: " + to_string(why));
    ++tally_.stops_by_errors;
    while_it_runs(server, draw_time(random_, kExitMax), [this, server] { begin_stop(server); });
  });
  cluster_.on_refusal([this, has_reason](std::size_t server, const Error& why) {
    start_later(server);
    return has_reason(server, why);
  });
  inject_later();
}

void CampaignMachines::stop() {
  is_stopped_ = true;
  for (std::size_t server = 0; server < cluster_.size(); ++server)
    cluster_.disk(server).forget_fault();
}

bool CampaignMachines::has_closed(std::size_t server, std::uint64_t process) const {
  const Stop& stop = stops_[server];
  return cluster_.options().network.loss_permille == 0 && stop.process == process &&
         cluster_.incarnation(server) == process &&
         (stop.has_answered || cluster_.runs(server, process));
}

void CampaignMachines::inject_later() {
  cluster_.scheduler().after(draw_time(random_, 2 * kMachineFaultEvery), kMachineTag, [this] {
    if (is_stopped_) return;
    const std::size_t drawn = random_.below(cluster_.size());
    const std::size_t server = random_.percent(50) ? cluster_.leader().value_or(drawn) : drawn;
    if (cluster_.raft(server) != nullptr) inject(server);
    inject_later();
  });
}

void CampaignMachines::inject(std::size_t server) {
  if (random_.percent(25)) return begin_stop(server);
  if (random_.percent(65)) return slow_down(server);
  if (random_.percent(30)) return fill_disk(server);
  cluster_.disk(server).fail_after(1 + random_.below(kOperationsAheadMax),
                                   kFailures[random_.below(kFailures.size())]);
}

void CampaignMachines::slow_down(std::size_t server) {
  const Duration lasts = draw_time(random_, kLastsMax);
  const Lane lane = kLanes[random_.below(kLanes.size())];
  if (random_.percent(40)) return cluster_.runtime(server)->block_lane_until(lane, now() + lasts);
  if (random_.percent(50)) {
    cluster_.set_lane_slow(server, lane, draw_time(random_, kTaskMax));
  } else {
    cluster_.disk(server).options().slow_factor = 1 + random_.below(kSlowerMax);
  }
  cluster_.scheduler().after(lasts, kMachineTag, [this, server, lane] {
    cluster_.set_lane_slow(server, lane, {});
    cluster_.disk(server).options().slow_factor = 1;
  });
}

void CampaignMachines::fill_disk(std::size_t server) {
  testing::SimDisk& disk = cluster_.disk(server);
  disk.options().capacity_bytes = disk.bytes_used() + random_.below(kRoomLeftMax);
  cluster_.scheduler().after(draw_time(random_, kLastsMax), kMachineTag, [this, server] {
    cluster_.disk(server).options().capacity_bytes = UINT64_MAX;
  });
}

/// The steps of ServerProcess::stop.
void CampaignMachines::begin_stop(std::size_t server) {
  const std::uint64_t process = cluster_.incarnation(server);
  const std::shared_ptr<server::RedisServer> redis = (*redis_)[server].lock();
  if (redis == nullptr || stops_[server].process == process) return;
  stops_[server] = {.process = process};
  redis->stop([this, server] {
    stops_[server].has_answered = true;
    stop_raft(server);
  });
  while_it_runs(server, kClientsLimit, [this, server] { stop_raft(server); });
  while_it_runs(server, kStopLimit, [this, server] {
    cluster_.invariants().violated(cluster_.server(server).id.value + " does not end its stop");
  });
}

void CampaignMachines::stop_raft(std::size_t server) {
  if (std::exchange(stops_[server].ends_raft, true)) return;
  cluster_.raft(server)->shutdown().then(
      [this, server, process = stops_[server].process](const Result<void>&) {
        if (!cluster_.runs(server, process)) return;
        while_it_runs(server, draw_time(random_, kExitMax), [this, server] { restart(server); });
      });
}

void CampaignMachines::restart(std::size_t server) {
  ++tally_.stops;
  cluster_.crash(server, testing::Crash::process);
  start_later(server);
}

void CampaignMachines::start_later(std::size_t server) {
  cluster_.scheduler().after(draw_time(random_, kDownMax), kMachineTag,
                             [this, server] { cluster_.start(server); });
}

void CampaignMachines::while_it_runs(std::size_t server, Duration after, Fn<void()> task) {
  cluster_.scheduler().after(
      after, kMachineTag,
      [this, server, process = cluster_.incarnation(server), task = std::move(task)]() mutable {
        if (cluster_.runs(server, process)) task();
      });
}

}  // namespace proa::redis
