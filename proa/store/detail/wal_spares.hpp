#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/guarded.hpp"
#include "proa/port/file_system.hpp"
#include "proa/store/detail/wal_segment.hpp"

namespace proa::store {

/// Files that can become a segment. Their space is reserved. Zeros are written over it beforehand,
/// so that later syncs write only data and no metadata of the file system.
/// Threads: find and prepare_first before all others; take and make on the log lane, the others on
/// the snapshot lane.
class SpareSegments {
 public:
  static constexpr std::size_t kReadyMin = 2;   ///< kept on a disk with little space
  static constexpr std::size_t kReadyMax = 16;  ///< kept if the log may need as many
  /// Bytes of one write. A sync of the log may have to wait for it at the disk.
  static constexpr std::size_t kStepBytes = std::size_t{64} << 10;

  struct Spare {
    std::string name = {};
    bool recycled = false;  ///< still holds the batches of an old segment
  };

  SpareSegments(FileSystem& files, std::string directory, std::uint64_t data_bytes)
      : files_(files), directory_(std::move(directory)), data_bytes_(data_bytes) {}

  Result<void> find();           ///< lists existing spares; removes incomplete ones
  Result<void> prepare_first();  ///< makes one ready if none is
  /// One that is ready, or else the begun one if its space is reserved and fill() is not at work.
  std::optional<Spare> take();
  Result<Spare> make();        ///< creates one; writes zeros only if no space can be reserved
  Result<Spare> make_empty();  ///< creates an empty file
  std::size_t ready() const;

  Result<void> begin();  ///< creates a spare for fill()
  bool has_begun() const;
  /// Writes the next zeros of the begun spare if it has less than `bytes` of them, or if its space
  /// is not reserved. True: there is more to do. The spare is ready once it is full of zeros.
  Result<bool> fill(std::uint64_t bytes);
  /// Turns an unneeded segment into a spare, or deletes it if there are as many. True: it is a
  /// spare.
  Result<bool> recycle(const Segment& segment, std::size_t ready_max);
  Result<void> keep_at_most(std::size_t ready_max);

 private:
  struct Begun {
    std::string name = {};
    std::unique_ptr<File> file = {};
    bool reserved = false;
    std::uint64_t zeros = 0;  ///< written
  };
  struct Shared {
    std::vector<Spare> ready = {};
    std::optional<Begun> begun = {};
    std::uint64_t last_number = 0;
  };

  std::string new_name();
  Result<Begun> create();
  Result<void> write_zeros(Begun& spare, std::uint64_t end) const;
  /// Removes the file after an error, to free its space if the disk is full.
  Result<void> or_remove(const Begun& spare, Result<void> done) const;

  FileSystem& files_;
  std::string directory_;
  std::uint64_t data_bytes_;
  Guarded<Shared> shared_;
};

}  // namespace proa::store
