#include "proa/testing/faults/disk_faults.hpp"

#include <algorithm>
#include <numeric>

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kDiskFaultsTag = 0x7000000;
constexpr std::uint64_t kSyncsAheadMax = 6;
constexpr std::uint64_t kWritesAheadMax = 24;
constexpr std::uint64_t kReadsAheadMax = 8;
constexpr Duration kSlowSyncMax = 1s;
constexpr std::uint64_t kSlowerMax = 1000;
constexpr Duration kSlowMax = 5s;
constexpr Duration kFullMax = 15s;
constexpr std::uint64_t kRoomLeftMax = 256 << 10;
constexpr Duration kGoesOnMax = 50ms;            ///< of a process after its node has stopped
constexpr std::uint64_t kMakesRoomPercent = 60;  ///< before the next start
constexpr std::uint64_t kGoesStalePercent = 25;  ///< of the seeds

}  // namespace

const char* name_of(DiskTrouble trouble) {
  static constexpr auto kNames = std::to_array<const char*>(
      {"no trouble", "failed sync", "failed write", "failed read", "full disk", "crawling disk",
       "corrupted log", "corrupted term and vote", "corrupted snapshot", "misdirected write",
       "stale read"});
  static_assert(kNames.size() == kDiskTroubles);
  return kNames[static_cast<std::size_t>(trouble)];
}

DiskFaultOptions draw_disk_faults(Choices& random) {
  random.begin("classes");
  DiskFaultOptions options;
  const std::span<std::uint64_t> weights{options.weights};
  constexpr auto kStale = static_cast<std::size_t>(DiskTrouble::stale_read);
  draw_weights(random, weights.first(kStale), 60, 40);
  Choices stale = random.apart("stale reads");
  stale.begin("classes");
  const bool is_on = stale.percent(kGoesStalePercent);
  weights[kStale] = (1 + stale.below(4)) * (is_on ? 1 : 0);
  return options;
}

bool needs_old_content(const DiskFaultOptions& options) {
  return options.weights[static_cast<std::size_t>(DiskTrouble::stale_read)] > 0;
}

DiskFaults::DiskFaults(SimCluster& cluster, const DiskFaultOptions& options, Choices choices)
    : PeriodicInjector(
          cluster,
          {.weights = options.weights, .pause_max = options.pause_max, .tag = kDiskFaultsTag},
          std::move(choices)),
      last_failures_(cluster.size()),
      corruptions_(cluster.size()) {
  cluster_.on_start([this](std::size_t server) { started(server); });
  cluster_.on_disk_fault(
      [this](std::size_t server, DiskFault::Kind kind) { operation_failed(server, kind); });
  cluster_.on_death([this](std::size_t server, const Error& why) { node_stopped(server, why); });
  cluster_.on_refusal(
      [this](std::size_t server, const Error& why) { return start_refused(server, why); });
}

void DiskFaults::inject(std::size_t fault, bool enabled) {
  find_overwritten();
  const auto trouble = static_cast<DiskTrouble>(fault);
  const std::size_t server = any_server();
  const bool at_leader = random_.percent(30);
  const std::size_t at = at_leader ? cluster_.leader().value_or(server) : server;
  if (!enabled) return;
  announce(at, name_of(trouble));
  make(trouble, at);
}

void DiskFaults::make(DiskTrouble trouble, std::size_t server) {
  if (trouble >= DiskTrouble::corrupt_log) return make_corruption(trouble, server);
  ++counters_.made[static_cast<std::size_t>(trouble)];
  SimDisk& disk = cluster_.disk(server);
  switch (trouble) {
    case DiskTrouble::none:
    case DiskTrouble::corrupt_log:
    case DiskTrouble::corrupt_stable:
    case DiskTrouble::corrupt_snapshot:
    case DiskTrouble::misdirected:
    case DiskTrouble::stale_read:
      return;
    case DiskTrouble::failed_sync:
      return disk.fail_after(1 + random_.below(kSyncsAheadMax), DiskFault::Kind::sync_error);
    case DiskTrouble::failed_write:
      return disk.fail_after(1 + random_.below(kWritesAheadMax), DiskFault::Kind::io_error);
    case DiskTrouble::failed_read:
      return disk.fail_after(1 + random_.below(kReadsAheadMax), DiskFault::Kind::read_error);
    case DiskTrouble::full:
      return fill(disk);
    case DiskTrouble::crawl:
      return slow_down(disk);
  }
}

/// A quorum of the others has all data of this server, so its disk may be corrupted.
bool DiskFaults::may_corrupt(std::size_t server) const {
  const auto leader = cluster_.leader();
  const bool is_up = cluster_.runs(server, cluster_.incarnation(server));
  if (!leader || !is_up || corruptions_[server].found) return false;
  const ServerShadow& leads = cluster_.invariants().shadow(*leader);
  if (leads.latest != leads.committed || !leads.leading) return false;
  for (const Server& member : leads.latest.servers) {
    if (!cluster_.number_of(member.id))
      return false;  // its machine was replaced, and it is still a member
  }
  std::size_t intact = 0;
  for (std::size_t other = 0; other < cluster_.size(); ++other) {
    if (is_corrupted(other)) return false;
    if (other != server && leads.latest.has_vote(cluster_.server(other).id)) ++intact;
  }
  return intact >= leads.latest.quorum();
}

std::vector<DiskPlace> DiskFaults::at_rest(DiskTrouble trouble, std::size_t server) const {
  const SimDisk& disk = cluster_.disk(server);
  if (trouble == DiskTrouble::corrupt_log) return log_at_rest(disk, kLogDirectory);
  if (trouble == DiskTrouble::corrupt_stable) return stable_at_rest(disk, kStableFile);
  std::vector<DiskPlace> places =
      snapshot_at_rest(disk, kSnapshotDirectory, cluster_.invariants().shadow(server).snapshot);
  // A start cannot tell where the stored state of a state machine is from
  // (docs/internals/storage.md).
  if (cluster_.invariants().allows_lost_restores())
    std::erase_if(places, [](const DiskPlace& place) { return place.path.ends_with("meta.json"); });
  return places;
}

void DiskFaults::make_corruption(DiskTrouble trouble, std::size_t server) {
  static constexpr std::array kKinds = {DiskTrouble::corrupt_log, DiskTrouble::corrupt_stable,
                                        DiskTrouble::corrupt_snapshot};
  const DiskTrouble other_kind = kKinds[random_.below(kKinds.size())];
  const DiskTrouble from_kind = kKinds[random_.below(kKinds.size())];
  const std::uint64_t onto_number = random_.below(UINT32_MAX);
  const std::uint64_t from_number = random_.below(UINT32_MAX);
  if (!may_corrupt(server)) return;
  const bool is_astray = trouble == DiskTrouble::misdirected;
  const bool is_stale = trouble == DiskTrouble::stale_read;
  const DiskTrouble kind = is_astray || is_stale ? other_kind : trouble;
  const std::vector<DiskPlace> onto = at_rest(kind, server);
  const std::vector<DiskPlace> from = at_rest(from_kind, server);
  if (onto.empty() || (is_astray && from.empty())) return;
  SimDisk& disk = cluster_.disk(server);
  corruptions_[server].has_older |= disk.is_damaged();
  // It is in an older snapshot, which the server needs again if it removes the newer one.
  disk.set_damage_aside();
  const DiskPlace& place = onto[onto_number % onto.size()];
  const bool is_made = is_astray  ? misdirect(disk, place, from[from_number % from.size()], random_)
                       : is_stale ? make_stale(disk, place, random_)
                                  : corrupt(disk, place, random_);
  if (!is_made) return;
  ++counters_.made[static_cast<std::size_t>(trouble)];
  cluster_.tell(Happening::fault, server, "in " + place.path);
  cluster_.invariants().disk_corrupted(server);
  corruptions_[server] = {
      .made = true, .may_be_read = true, .has_older = corruptions_[server].has_older};
  if (kind == DiskTrouble::corrupt_snapshot) {
    corruptions_[server].snapshot = cluster_.invariants().shadow(server).snapshot.index;
  }
  if (is_stale) cluster_.invariants().coverage().happened(Sometimes::sector_went_stale);
  if (is_stale && kind == DiskTrouble::corrupt_stable) read_again(server);
}

/// Restarts the server, because term and vote are read only at a start. Otherwise a power cut could
/// tear the second copy before the first is repaired, and the file would look like an older vote.
void DiskFaults::read_again(std::size_t server) {
  const Crash kind = random_.percent(50) ? Crash::power : Crash::process;
  cluster_.crash(server, kind);
}

bool DiskFaults::is_corrupted(std::size_t server) const {
  const Corruption& corruption = corruptions_[server];
  return corruption.found || (corruption.made && !corruption.gone);
}

bool DiskFaults::is_overwritten(std::size_t server) const {
  const Corruption& corruption = corruptions_[server];
  return !cluster_.disk(server).is_damaged() ||
         (corruption.snapshot &&
          *corruption.snapshot < cluster_.invariants().shadow(server).snapshot.index);
}

void DiskFaults::find_overwritten() {
  for (std::size_t server = 0; server < cluster_.size(); ++server) {
    Corruption& corruption = corruptions_[server];
    if (!corruption.made || corruption.gone || corruption.found || !is_overwritten(server))
      continue;
    corruption.gone = true;
    ++counters_.rot_overwritten;
  }
}

void DiskFaults::started(std::size_t server) {
  Corruption& corruption = corruptions_[server];
  if (cluster_.disk(server).is_damaged()) return;
  corruption.may_be_read = corruption.has_older;
  if (!corruption.made || corruption.gone) return;
  corruption.gone = true;
  ++counters_.rot_mended_at_start;
}

void DiskFaults::replaced(std::size_t server) {
  if (corruptions_[server].found) ++counters_.machines_replaced;
  corruptions_[server] = {};
}

void DiskFaults::restore_disk(std::size_t server) {
  cluster_.disk(server).undo_damage();
  cluster_.invariants().disk_restored(server);
  ++counters_.disks_restored;
  corruptions_[server] = {};
}

void DiskFaults::fill(SimDisk& disk) {
  disk.options().capacity_bytes = disk.bytes_used() + random_.below(kRoomLeftMax);
  cluster_.scheduler().after(random_.up_to(kFullMax), kDiskFaultsTag, [this] {
    for (std::size_t server = 0; server < cluster_.size(); ++server)
      make_room(server);
  });
}

void DiskFaults::make_room(std::size_t server) {
  cluster_.disk(server).options().capacity_bytes = UINT64_MAX;
}

void DiskFaults::slow_down(SimDisk& disk) {
  const auto bearable = static_cast<std::uint64_t>(kSlowSyncMax / disk.options().sync_max);
  disk.options().slow_factor =
      1 + random_.below(std::clamp<std::uint64_t>(bearable, 1, kSlowerMax));
  cluster_.scheduler().after(random_.up_to(kSlowMax), kDiskFaultsTag, [this] {
    for (std::size_t server = 0; server < cluster_.size(); ++server)
      cluster_.disk(server).options().slow_factor = 1;
  });
}

void DiskFaults::operation_failed(std::size_t server, DiskFault::Kind kind) {
  last_failures_[server] = kind;
  switch (kind) {
    case DiskFault::Kind::sync_error:
      ++counters_.syncs_failed;
      break;
    case DiskFault::Kind::io_error:
      ++counters_.writes_failed;
      break;
    case DiskFault::Kind::read_error:
      ++counters_.reads_failed;
      break;
    case DiskFault::Kind::no_space:
      ++counters_.writes_without_room;
      break;
  }
}

/// Whether a disk fault explains why the node stopped. The last failure of its process counts: a
/// node survives a failed operation only if it belongs to a snapshot, a footer or a spare segment.
bool DiskFaults::count_stop(std::size_t server, const Error& why) {
  if (why.code == Errc::corrupt && corruptions_[server].may_be_read) {
    corruptions_[server].found = true;
    cluster_.invariants().corruption_found(server);
    return true;
  }
  if (why.code != Errc::io_error || !last_failures_[server]) return false;
  switch (*last_failures_[server]) {
    case DiskFault::Kind::sync_error:
      ++counters_.stopped_by_sync;
      break;
    case DiskFault::Kind::io_error:
      ++counters_.stopped_by_write;
      break;
    case DiskFault::Kind::read_error:
      ++counters_.stopped_by_read;
      break;
    case DiskFault::Kind::no_space:
      ++counters_.stopped_by_full_disk;
      break;
  }
  return true;
}

/// Ends the process soon after its node has stopped, with or without a power cut.
void DiskFaults::node_stopped(std::size_t server, const Error& why) {
  if (why.code == Errc::corrupt) ++counters_.rot_found_running;
  if (!count_stop(server, why)) {
    cluster_.invariants().violated(
        "a node stops for a reason: " + cluster_.server(server).id.value +
        " stops by itself: " + to_string(why));
  }
  random_.begin("death");
  const Duration goes_on = random_.up_to(kGoesOnMax);
  const Crash kind = random_.percent(30) ? Crash::power : Crash::process;
  const std::uint64_t process = cluster_.incarnation(server);
  cluster_.scheduler().after(goes_on, kDiskFaultsTag, [this, server, kind, process] {
    if (cluster_.runs(server, process)) cluster_.crash(server, kind);
  });
}

bool DiskFaults::start_refused(std::size_t server, const Error& why) {
  ++counters_.starts_refused;
  if (why.code == Errc::corrupt) ++counters_.rot_found_at_start;
  return count_stop(server, why);
}

void DiskFaults::server_crashed(std::size_t server) {
  find_overwritten();
  if (last_failures_[server] == DiskFault::Kind::no_space) {
    random_.begin("room");
    if (random_.percent(kMakesRoomPercent)) make_room(server);
  }
  last_failures_[server].reset();
}

void DiskFaults::heal() {
  for (std::size_t server = 0; server < cluster_.size(); ++server) {
    cluster_.disk(server).forget_fault();
    cluster_.disk(server).options().slow_factor = 1;
    make_room(server);
  }
}

}  // namespace proa::testing
