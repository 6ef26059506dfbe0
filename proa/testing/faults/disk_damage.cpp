#include "proa/testing/faults/disk_damage.hpp"

#include <string>
#include <utility>

namespace proa::testing {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kDamageTag = 0x12000000;
constexpr std::size_t kVotersToDamageOne = 3;
constexpr Duration kDownAfterDamageMax = 2s;

}  // namespace

const char* name_of(Damage damage) {
  static constexpr auto kNames = std::to_array<const char*>(
      {"no damage", "damaged last batch", "damaged older batch", "damaged term and vote",
       "damaged snapshot", "misdirected write", "stale read", "lost log", "lost snapshot"});
  static_assert(kNames.size() == kDamages);
  return kNames[static_cast<std::size_t>(damage)];
}

DamageOptions draw_damage(Choices& random) {
  random.begin("classes");
  DamageOptions options;
  draw_weights(random, options.weights, 75, 55);
  options.pause_max = Duration{3s} * static_cast<int>(3 - random.below(3));
  return options;
}

bool needs_old_content(const DamageOptions& options) {
  return options.weights[static_cast<std::size_t>(Damage::stale_read)] > 0;
}

DiskDamage::DiskDamage(SimCluster& cluster, const DamageOptions& options, Choices choices)
    : PeriodicInjector(
          cluster, {.weights = options.weights, .pause_max = options.pause_max, .tag = kDamageTag},
          std::move(choices)),
      options_(options) {}

void DiskDamage::inject(std::size_t fault, bool enabled) {
  const std::size_t server = draw_server();
  const bool restarts = random_.percent(40);
  const Crash crash = random_.percent(50) ? Crash::power : Crash::process;
  const Duration downtime = random_.up_to(kDownAfterDamageMax);
  if (victim_ && !is_damaged(victim_->server)) {
    cluster_.invariants().disk_repaired(victim_->server);
    cluster_.disk(victim_->server).forget_damage();
    victim_.reset();
  }
  if (!enabled || !may_damage(server)) return;
  const auto damage = static_cast<Damage>(fault);
  announce(server, name_of(damage));
  cluster_.disk(server).forget_damage();
  const Damage kind = make(damage, server);
  if (kind == Damage::none) return;

  ++counters_.made[fault];
  if (victim_) ++counters_.during_repair;
  if (cluster_.raft(server) == nullptr) ++counters_.while_down;
  if (damage == Damage::stale_read)
    cluster_.invariants().coverage().happened(Sometimes::sector_went_stale);
  cluster_.invariants().disk_damaged(server);
  victim_ = {.server = server,
             .disk = cluster_.disk_number(server),
             .process = cluster_.incarnation(server),
             .kind = kind,
             .snapshot = cluster_.invariants().shadow(server).snapshot.index};
  // The next write would end the time of the last batch, and a power cut in it could tear the
  // intact copy of term and vote.
  const bool must_restart = kind == Damage::last_batch || kind == Damage::term_and_vote ||
                            (kind == Damage::lost_log && !options_.loses_open_logs);
  if (restarts || must_restart) return restart(server, crash, downtime);
  if (kind != Damage::lost_log) return;
  cluster_.scheduler().after(downtime, kDamageTag,
                             [this, server, crash, process = victim_->process] {
                               if (cluster_.runs(server, process)) restart(server, crash, {});
                             });
}

/// Often the leader, or a server that is down.
std::size_t DiskDamage::draw_server() {
  const std::size_t drawn = any_server();
  const bool prefers_leader = random_.percent(30);
  const bool prefers_down = random_.percent(30);
  if (options_.only) return *options_.only;
  if (victim_ && is_damaged(victim_->server)) return victim_->server;
  if (prefers_leader) return cluster_.leader().value_or(drawn);
  for (std::size_t step = 0; prefers_down && step < cluster_.size(); ++step) {
    const std::size_t server = (drawn + step) % cluster_.size();
    if (cluster_.raft(server) == nullptr) return server;
  }
  return drawn;
}

/// Two of the voters have each committed entry. A second damage on one disk could hide the first.
bool DiskDamage::may_damage(std::size_t server) const {
  if (victim_ && (victim_->server != server || is_on_disk(*victim_))) return false;
  const Invariants& invariants = cluster_.invariants();
  const Invariants::Members& members = invariants.members();
  return members.latest == members.committed && members.latest.voters() >= kVotersToDamageOne &&
         !invariants.has_lost_voter();
}

bool DiskDamage::is_on_disk(const Victim& victim) const {
  const ServerShadow& shadow = cluster_.invariants().shadow(victim.server);
  const bool is_in_snapshot =
      victim.kind == Damage::snapshot || victim.kind == Damage::lost_snapshot;
  if (is_in_snapshot && victim.snapshot < shadow.adopted) return false;
  if (victim.kind < Damage::lost_log && victim.kind != Damage::term_and_vote)
    return cluster_.disk(victim.server).is_damaged();
  return !shadow.runs || cluster_.incarnation(victim.server) == victim.process;
}

bool DiskDamage::is_damaged(std::size_t server) const {
  if (!victim_ || victim_->server != server || victim_->disk != cluster_.disk_number(server))
    return false;
  const ServerShadow& shadow = cluster_.invariants().shadow(server);
  return is_on_disk(*victim_) || !shadow.runs || shadow.lost || shadow.hard_state.repair_floor ||
         shadow.repair == Repair::state;
}

bool DiskDamage::has_lost_open_log(std::size_t server) const {
  return is_damaged(server) && victim_->kind == Damage::lost_log &&
         victim_->process == cluster_.incarnation(server);
}

bool DiskDamage::has_lost_snapshot(std::size_t server) const {
  return victim_ && victim_->server == server && victim_->kind == Damage::lost_snapshot &&
         victim_->process == cluster_.incarnation(server);
}

Damage DiskDamage::make(Damage damage, std::size_t server) {
  static constexpr std::array kKinds = {Damage::older_batch, Damage::term_and_vote,
                                        Damage::snapshot};
  const Damage other_kind = kKinds[random_.below(kKinds.size())];
  const Damage from_kind = kKinds[random_.below(kKinds.size())];
  const std::uint64_t onto_number = random_.below(UINT32_MAX);
  const std::uint64_t from_number = random_.below(UINT32_MAX);
  if (damage >= Damage::lost_log) return lose(damage, server, onto_number) ? damage : Damage::none;
  const bool is_astray = damage == Damage::misdirected;
  const bool is_stale = damage == Damage::stale_read;
  const Damage kind = is_astray || is_stale ? other_kind : damage;
  const std::vector<DiskPlace> onto = at_rest(kind, server);
  const std::vector<DiskPlace> from = at_rest(from_kind, server);
  if (onto.empty() || (is_astray && from.empty())) return Damage::none;
  SimDisk& disk = cluster_.disk(server);
  const DiskPlace& place = onto[onto_number % onto.size()];
  const bool is_made = is_astray  ? misdirect(disk, place, from[from_number % from.size()], random_)
                       : is_stale ? make_stale(disk, place, random_)
                                  : corrupt(disk, place, random_);
  if (!is_made) return Damage::none;
  cluster_.tell(Happening::fault, server, "in " + place.path);
  return kind;
}

/// A newest segment is not lost alone: while the one before it has no footer, no server can tell.
bool DiskDamage::lose(Damage damage, std::size_t server, std::uint64_t which) {
  const bool is_log = damage == Damage::lost_log;
  const std::vector<DiskPlace> files =
      at_rest(is_log ? Damage::older_batch : Damage::snapshot, server);
  if (files.empty()) return false;
  std::vector<std::string> paths;
  for (const DiskPlace& file : files)
    paths.push_back(file.path);
  if (is_log) paths.pop_back();
  const auto parent_of = [](const std::string& path) { return path.substr(0, path.rfind('/')); };
  paths.push_back(parent_of(files.front().path));
  if (!is_log) paths.push_back(parent_of(paths.back()));
  const std::string& path = paths[which % paths.size()];
  cluster_.tell(Happening::fault, server, "loses " + path);
  return cluster_.disk(server).lose(path);
}

std::vector<DiskPlace> DiskDamage::at_rest(Damage kind, std::size_t server) const {
  const SimDisk& disk = cluster_.disk(server);
  const ServerShadow& shadow = cluster_.invariants().shadow(server);
  // The remains of a write would be taken for the last batch.
  const bool may_be_torn = shadow.log_is_torn || shadow.log_in_flight || shadow.prefix_in_flight;
  if (kind <= Damage::older_batch && may_be_torn) return {};
  if (kind == Damage::term_and_vote && !shadow.runs) return {};  // a crash may have torn one copy
  // A start refuses such a state (docs/internals/storage.md).
  const bool is_only_on_own_disk =
      shadow.restored_to_disk == shadow.snapshot.index &&
      shadow.log.term_at(shadow.snapshot.index) != shadow.snapshot.term;
  if (kind == Damage::snapshot && (options_.spares_snapshots || is_only_on_own_disk)) return {};
  if (kind == Damage::last_batch) return last_batch_at_rest(disk, kLogDirectory);
  if (kind == Damage::older_batch) return log_at_rest(disk, kLogDirectory);
  if (kind == Damage::term_and_vote) return stable_at_rest(disk, kStableFile);
  return snapshot_at_rest(disk, kSnapshotDirectory, shadow.snapshot);
}

void DiskDamage::restart(std::size_t server, Crash kind, Duration downtime) {
  if (cluster_.raft(server) == nullptr) return;
  cluster_.crash(server, kind);
  cluster_.scheduler().after(downtime, kDamageTag, [this, server] { cluster_.start(server); });
}

}  // namespace proa::testing
