#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "proa/testing/faults/disk_damage.hpp"
#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::testing {

/// Disk faults without a power cut.
enum class DiskTrouble : std::uint8_t {
  none,          ///< must be the first: 0 is the mildest choice on a tape
  failed_sync,   ///< the kernel drops the pages and marks them clean
  failed_write,  ///< an operation that would change the disk fails
  failed_read,
  full,   ///< for a while, no file can grow
  crawl,  ///< up to 1000 times slower, but no sync takes longer than a second
};
inline constexpr std::size_t kDiskTroubles = 6;
const char* name_of(DiskTrouble trouble);

struct DiskFaultOptions {
  std::array<std::uint64_t, kDiskTroubles> weights = {};  ///< by DiskTrouble; 0: never
  Duration pause_max = std::chrono::seconds{10};          ///< between two faults
};

/// Each kind of fault is on in about a quarter of all seeds; in about a third of them none is.
DiskFaultOptions draw_disk_faults(Choices& random);

struct DiskFaultCounters {
  std::array<std::uint64_t, kDiskTroubles> made = {};  ///< by DiskTrouble
  // Operations that failed, and processes that stopped or did not start because of that.
  std::uint64_t syncs_failed = 0;
  std::uint64_t writes_failed = 0;
  std::uint64_t reads_failed = 0;
  std::uint64_t writes_without_room = 0;
  std::uint64_t stopped_by_sync = 0;
  std::uint64_t stopped_by_write = 0;
  std::uint64_t stopped_by_read = 0;
  std::uint64_t stopped_by_full_disk = 0;
  std::uint64_t starts_refused = 0;
};

/// Makes disks fail at drawn times. When a node stops because of that, its process ends and the
/// nemesis starts it again, as a supervisor would. A node that stops or does not start without such
/// a reason breaks a rule. Threads: one.
class DiskFaults final : public PeriodicInjector {
 public:
  DiskFaults(SimCluster& cluster, const DiskFaultOptions& options, const DiskDamage& damage,
             Choices choices);

  void heal() override;  ///< cancels planned faults
  void server_crashed(std::size_t server) override;
  using StopReason = std::function<bool(std::size_t server, const Error& why)>;
  void allow_stops(StopReason has_reason) { has_other_reason_ = std::move(has_reason); }
  const DiskFaultCounters& counters() const { return counters_; }

 private:
  void inject(std::size_t fault, bool enabled) override;
  void make(DiskTrouble trouble, std::size_t server);
  void fill(SimDisk& disk);
  void slow_down(SimDisk& disk);
  void operation_failed(std::size_t server, DiskFault::Kind kind);
  void node_stopped(std::size_t server, const Error& why);
  bool start_refused(std::size_t server, const Error& why);
  bool count_stop(std::size_t server, const Error& why);
  void make_room(std::size_t server);

  const DiskDamage& damage_;
  StopReason has_other_reason_;
  DiskFaultCounters counters_;
  std::vector<std::optional<DiskFault::Kind>> last_failures_;  ///< by server, of its process
};

}  // namespace proa::testing
