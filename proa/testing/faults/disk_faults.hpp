#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "proa/testing/faults/disk_corruption.hpp"
#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::testing {

/// Disk faults without a power cut.
enum class DiskTrouble : std::uint8_t {
  none,          ///< must be the first: 0 is the mildest choice on a tape
  failed_sync,   ///< the kernel drops the pages and marks them clean
  failed_write,  ///< an operation that would change the disk fails
  failed_read,
  full,              ///< for a while, no file can grow
  crawl,             ///< up to 1000 times slower, but no sync takes longer than a second
  corrupt_log,       ///< durable content changes: in a log segment,
  corrupt_stable,    ///< in one of the two copies of term and vote,
  corrupt_snapshot,  ///< in the newest snapshot
  misdirected,       ///< a block of one of these files overwrites a block of another one
  stale_read,        ///< a sector or block returns the content before its last write
};
inline constexpr std::size_t kDiskTroubles = 11;
const char* name_of(DiskTrouble trouble);

struct DiskFaultOptions {
  std::array<std::uint64_t, kDiskTroubles> weights = {};  ///< by DiskTrouble; 0: never
  Duration pause_max = std::chrono::seconds{10};          ///< between two faults
};

/// Each kind of fault is on in about a quarter of all seeds; in about a third of them none is.
DiskFaultOptions draw_disk_faults(Choices& random);
/// Whether the simulated disks must keep overwritten content, for stale reads.
bool needs_old_content(const DiskFaultOptions& options);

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
  // What happened to corrupted content. Some is neither read nor overwritten before the run ends.
  std::uint64_t rot_found_at_start = 0;
  std::uint64_t rot_found_running = 0;
  std::uint64_t rot_mended_at_start = 0;  ///< repaired from the other copy
  std::uint64_t rot_overwritten = 0;      ///< or removed with its file
  std::uint64_t machines_replaced = 0;    ///< because of corruption
  std::uint64_t disks_restored = 0;       ///< likewise
};

/// Makes disks fail at drawn times. When a node stops because of that, its process ends and the
/// nemesis starts it again, as a supervisor would. A node that stops or does not start without such
/// a reason breaks a rule. At most one server has a corrupted disk at a time, because it may lose
/// its data: once it detects the corruption, another machine replaces it, or its disk is restored.
/// Threads: one.
class DiskFaults final : public PeriodicInjector {
 public:
  DiskFaults(SimCluster& cluster, const DiskFaultOptions& options, Choices choices);

  void heal() override;  ///< cancels planned faults; corrupted content stays
  void server_crashed(std::size_t server) override;
  void replaced(std::size_t server);
  void restore_disk(std::size_t server);  ///< the content before its corruption, as from a backup
  bool is_corrupted(std::size_t server) const;  ///< even if the server has not detected it
  bool has_detected_corruption(std::size_t server) const { return corruptions_[server].found; }
  const DiskFaultCounters& counters() const { return counters_; }

 private:
  void inject(std::size_t fault, bool enabled) override;
  void make(DiskTrouble trouble, std::size_t server);
  void make_corruption(DiskTrouble trouble, std::size_t server);
  void read_again(std::size_t server);
  bool may_corrupt(std::size_t server) const;
  std::vector<DiskPlace> at_rest(DiskTrouble trouble, std::size_t server) const;
  void started(std::size_t server);
  void find_overwritten();
  bool is_overwritten(std::size_t server) const;
  void fill(SimDisk& disk);
  void slow_down(SimDisk& disk);
  void operation_failed(std::size_t server, DiskFault::Kind kind);
  void node_stopped(std::size_t server, const Error& why);
  bool start_refused(std::size_t server, const Error& why);
  bool count_stop(std::size_t server, const Error& why);
  void make_room(std::size_t server);

  DiskFaultCounters counters_;
  std::vector<std::optional<DiskFault::Kind>> last_failures_;  ///< by server, of its process
  struct Corruption {
    bool made = false;
    bool gone = false;                      ///< overwritten or repaired
    bool found = false;                     ///< detected by the server
    std::optional<LogIndex> snapshot = {};  ///< the corrupted one; a newer snapshot replaces it
    bool may_be_read = false;  ///< the disk has damage, or had it since the process started
    bool has_older = false;    ///< a corrupted snapshot may still lie beside the newer ones
  };
  std::vector<Corruption> corruptions_;  ///< by server
};

}  // namespace proa::testing
