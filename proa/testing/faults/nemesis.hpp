#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "proa/testing/faults/disk_faults.hpp"
#include "proa/testing/faults/fault_injector.hpp"
#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {

/// What the nemesis can do. Each seed draws a subset of it (swarm testing) and how often.
enum class Move : std::uint8_t {
  heal,                 ///< all links; must be the first: 0 is the mildest choice on a tape
  crash_any,            ///< any server
  crash_leader,         ///< while writes are in flight
  crash_at_operation,   ///< a server, at one of its next changes of the disk
  crash_around_sync,    ///< a server, right before or after its next sync
  crash_all,            ///< the whole cluster
  leave_behind,         ///< a server stays down until the others have compacted their logs
  isolate_leader,       ///< it cannot send, cannot receive, or both
  cut_off_next_leader,  ///< cut off the next leader before its no-op is replicated
  crash_next_leader,    ///< the same, and crash the leader after its own sync
  isolate_with_writes,  ///< cut it off with many writes, until the others have compacted their logs
  crash_in_install,     ///< stall a server that stores a leader's snapshot, and crash that leader
  split,                ///< into two groups
  cut_one_link,         ///< A and B cannot reach each other, both reach C
  cut_one_way,          ///< B reaches A, but A does not reach B
  pause,                ///< a process stops running for a while, as after SIGSTOP
  stall_disk,           ///< a sync takes up to three seconds
  slow_disk,            ///< all operations of a disk take longer
  lossy_network,        ///< messages are lost, repeated and late
  replace,              ///< a new machine with a new id takes the place of a lost one
  recover,              ///< forced recovery: one server goes on alone, all others are lost
};
inline constexpr std::size_t kMoves = 21;
const char* name_of(Move move);

struct NemesisOptions {
  std::array<std::uint64_t, kMoves> weights = {};  ///< by Move; 0: never
  Duration pause_max = std::chrono::seconds{4};    ///< between two moves
  Duration downtime_max = std::chrono::seconds{3};
  Duration cut_max = std::chrono::seconds{4};
  std::uint64_t power_percent = 50;              ///< of the crashes cut the power
  std::uint64_t crash_in_recovery_percent = 10;  ///< of the restarts
  DiskFaultOptions disks = {};
  DamageOptions damage = {};
};

/// Crashes servers and cuts links at drawn times, and undoes it again. Threads: one.
class Nemesis {
 public:
  Nemesis(SimCluster& cluster, NemesisOptions options, Choices choices);

  void start();
  /// Undoes all faults, starts all servers, and injects no more faults.
  void stop();
  /// Cancels planned faults and injects none until resume(), for at most this long.
  void suspend(Duration most);
  void resume();
  void server_crashed(std::size_t server);
  void server_leads(std::size_t server);
  void server_installs(std::size_t server);
  /// Starts, stops and suspends these together with the nemesis.
  void set_injectors(FaultInjector& others) { others_ = &others; }
  /// Sends many writes to a server at once.
  void flood_with(std::function<void(std::size_t server)> flood) { flood_ = std::move(flood); }
  /// Tells whether a server has a reason to stop, or not to start, beside the faults of its disk.
  void allow_stops(DiskFaults::StopReason has_reason) {
    disk_faults_.allow_stops(std::move(has_reason));
  }
  const DiskFaultCounters& disk_faults() const { return disk_faults_.counters(); }
  const DamageCounters& damage() const { return damage_.counters(); }
  std::uint64_t moves_made(Move move) const { return made_[static_cast<std::size_t>(move)]; }

 private:
  void plan_next_move();
  void make_next_move();
  void make(Move move);
  void crash(std::optional<std::size_t> server);
  void cut_power_in_write(std::size_t server);
  void crash_at_operation();
  void crash_around_sync();
  void isolate(std::size_t server);
  void cut_off_with_writes(std::size_t server);
  void heal_once_behind(std::size_t server, Instant at_the_latest);
  bool needs_snapshot(std::size_t server, LogIndex last) const;
  void cut_off_new_leader(std::size_t server);
  void split();
  void cut_one(bool both_ways);
  void cut(std::size_t from, std::size_t to, CutMode mode);
  void heal_later();
  void disturb_network();
  void restart(std::size_t server);
  void restart_once_behind(std::size_t server, Instant at_the_latest);
  Duration up_to(Duration most) { return random_.up_to(most); }
  std::size_t any_server();
  Crash draw_kind(Choices& random);
  CutMode draw_mode() { return static_cast<CutMode>(random_.below(3)); }
  std::size_t up() const;
  bool is_suspended() const { return cluster_.scheduler().now() < suspended_until_; }
  void calm_disks();
  void replace();
  void tear_only_with_all_voters();
  void recover();
  std::optional<RecoveryCrash> draw_recovery_crash();
  LogPosition last_position(std::size_t server) const;
  bool is_dispensable(std::size_t server) const;

  SimCluster& cluster_;
  NemesisOptions options_;
  Choices random_;
  Choices restarts_;
  Choices recoveries_;
  Choices replacements_;
  DiskDamage damage_;
  DiskFaults disk_faults_;
  SimNetworkOptions calm_network_;
  std::optional<Move> for_next_leader_;     ///< is made to the next leader
  std::optional<std::size_t> left_behind_;  ///< stays down until it needs a snapshot
  bool crashes_in_install_ = false;         ///< the next installation of a snapshot
  FaultInjector* others_ = nullptr;
  std::function<void(std::size_t)> flood_;
  std::array<std::uint64_t, kMoves> made_ = {};
  Instant suspended_until_ = {};
  bool stopped_ = false;
};

}  // namespace proa::testing
