#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "proa/testing/faults/disk_corruption.hpp"
#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::testing {

/// What happens to durable content.
enum class Damage : std::uint8_t {
  none,           ///< must be the first: 0 is the mildest choice on a tape
  last_batch,     ///< a bit or a sector changes: in the last batch of the log,
  older_batch,    ///< elsewhere in a segment,
  term_and_vote,  ///< in one of their two copies,
  snapshot,       ///< in the newest snapshot
  misdirected,    ///< a block of one of these files overwrites a block of another one
  stale_read,     ///< a sector or block has the content before its last write
  lost_log,       ///< an older segment, or the folder of the log
  lost_snapshot,  ///< a file of the newest one, its folder, or the folder of all snapshots
};
inline constexpr std::size_t kDamages = 9;
const char* name_of(Damage damage);

struct DamageOptions {
  std::array<std::uint64_t, kDamages> weights = {};  ///< by Damage; 0: never
  Duration pause_max = std::chrono::seconds{8};      ///< between two attempts
  /// A server may lose files of its log while it runs, and is restarted later. If it stops before,
  /// the caller must allow that.
  bool loses_open_logs = false;
  bool spares_snapshots = false;
  std::optional<std::size_t> only = {};  ///< the server that is damaged; default: any
};

/// Each kind of damage is on in about two of five seeds; in about a quarter of them none is.
DamageOptions draw_damage(Choices& random);
/// Whether the simulated disks must keep overwritten content, for stale reads.
bool needs_old_content(const DamageOptions& options);

struct DamageCounters {
  std::array<std::uint64_t, kDamages> made = {};  ///< by Damage
  std::uint64_t while_down = 0;
  std::uint64_t during_repair = 0;  ///< of earlier damage
};

/// Damages the disks of servers that run or are down, and often restarts them at once. No operator
/// helps: the servers must repair themselves. The damage stays within what a majority can repair,
/// so only one server at a time is damaged or lacks entries because of that. Threads: one.
class DiskDamage final : public PeriodicInjector {
 public:
  DiskDamage(SimCluster& cluster, const DamageOptions& options, Choices choices);

  /// The server has damage, even if it has not detected it, or has not got back what it lost.
  bool is_damaged(std::size_t server) const;
  /// The running process has lost files of its log, which is a reason to stop.
  bool has_lost_open_log(std::size_t server) const;
  bool has_lost_snapshot(std::size_t server) const;  ///< while its present process ran
  const DamageCounters& counters() const { return counters_; }

 private:
  /// The latest damage.
  struct Victim {
    std::size_t server = 0;
    std::uint64_t disk = 0;     ///< SimCluster::disk_number
    std::uint64_t process = 0;  ///< SimCluster::incarnation
    Damage kind = Damage::none;
    LogIndex snapshot = {};  ///< the server's newest one
  };

  void inject(std::size_t fault, bool enabled) override;
  std::size_t draw_server();
  bool may_damage(std::size_t server) const;
  bool is_on_disk(const Victim& victim) const;
  /// The kind of file that it has hit; none: nothing was damaged.
  Damage make(Damage damage, std::size_t server);
  bool lose(Damage damage, std::size_t server, std::uint64_t which);
  std::vector<DiskPlace> at_rest(Damage kind, std::size_t server) const;
  void restart(std::size_t server, Crash kind, Duration downtime);

  DamageOptions options_;
  std::optional<Victim> victim_;
  DamageCounters counters_;
};

}  // namespace proa::testing
