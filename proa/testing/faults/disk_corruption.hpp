#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proa/base/ids.hpp"
#include "proa/testing/sim/sim_disk.hpp"

namespace proa::testing {

/// A part of a file.
struct DiskPlace {
  std::string path = {};
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  bool keeps_sectors = false;  ///< corrupt() changes only a bit
};

/// The segments of a log, oldest first, without the last batch. Only those that are durable.
std::vector<DiskPlace> log_at_rest(const SimDisk& disk, const std::string& directory);

/// The first two blocks of that last batch. Its first sector stays recognisable: otherwise no start
/// could tell that it was ever written (docs/internals/storage.md).
std::vector<DiskPlace> last_batch_at_rest(const SimDisk& disk, const std::string& directory);

/// The used parts of both copies in a stable file.
std::vector<DiskPlace> stable_at_rest(const SimDisk& disk, const std::string& path);

/// The files of the snapshot that ends at `last`.
std::vector<DiskPlace> snapshot_at_rest(const SimDisk& disk, const std::string& directory,
                                        const LogPosition& last);

/// Changes a bit in the place, or a whole sector. False if the place is empty.
bool corrupt(SimDisk& disk, const DiskPlace& place, Choices& random);

/// Overwrites a block of `onto` with one of `from`, as a misdirected write does.
bool misdirect(SimDisk& disk, const DiskPlace& onto, const DiskPlace& from, Choices& random);

/// Gives a sector or block of the place the content that it had before its latest durable write.
/// False if nothing in the place was ever overwritten.
bool make_stale(SimDisk& disk, const DiskPlace& place, Choices& random);

}  // namespace proa::testing
