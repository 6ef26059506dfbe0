#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "proa/driver/turn/resource_use.hpp"
#include "proa/model/config.hpp"
#include "proa/testing/sim/sim_disk.hpp"

namespace proa::testing {

/// Values that determine the limits of a simulated server, beside its Config.
struct ResourceBasis {
  std::size_t servers = 0;                     ///< in the cluster
  std::optional<std::size_t> window_requests;  ///< per peer and channel; not set: limited by bytes
  std::size_t snapshots_retained = 0;
};

/// The first resource in memory that exceeds its limit, as a text with the amount and the limit.
std::optional<std::string> beyond_limits(const driver::ResourceUse& held, const Config& config,
                                         const ResourceBasis& basis);

/// Files on the disk of a server whose number is limited.
struct KeptFiles {
  std::size_t snapshots = 0;             ///< complete ones
  std::size_t unfinished_snapshots = 0;  ///< being written or removed
  std::size_t spare_segments = 0;        ///< in preparation or ready
  std::size_t temporary_files = 0;       ///< removed by a start or a write of term and vote
};
KeptFiles kept_on(const SimDisk& disk);

/// Limits for the files on one disk. A crash, a failed operation, an install or a user's restore
/// may leave a file that is removed later, so each allows one more file until then.
/// Threads: one.
class DiskLimits {
 public:
  void allow_one_more() { ++extra_; }
  /// A corrupted snapshot cannot be read, so the server does not remove it.
  void allow_more_snapshots() { any_snapshots_ = true; }
  std::optional<std::string> check(const KeptFiles& kept, const ResourceBasis& basis);

 private:
  std::size_t extra_ = 0;
  bool any_snapshots_ = false;
};

}  // namespace proa::testing
