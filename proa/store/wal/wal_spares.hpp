#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/guarded.hpp"
#include "proa/port/file_system.hpp"
#include "proa/store/wal/wal_segment.hpp"

namespace proa::store {

/// Files that can become a segment. Each has its space: reserved or, where the file system cannot
/// reserve, filled with zeros.
/// Threads: find before all others; take and make on the log lane, ready on any, the others on the
/// snapshot lane.
class SpareSegments {
 public:
  static constexpr std::size_t kReadyMin = 2;   ///< kept on a disk with little space
  static constexpr std::size_t kReadyMax = 16;  ///< kept if the log may need as many

  struct Spare {
    std::string name = {};
    bool recycled = false;  ///< still holds the batches of an old segment
    bool written = false;   ///< not only reserved; a wrong guess costs only time
  };

  SpareSegments(FileSystem& files, std::string directory, std::uint64_t data_bytes)
      : files_(files), directory_(std::move(directory)), data_bytes_(data_bytes) {}

  Result<void> find();                     ///< lists existing spares; removes incomplete ones
  std::optional<Spare> take();             ///< one that is ready
  Result<Spare> make(std::uint64_t size);  ///< creates one
  std::size_t ready() const;

  /// Takes the next step to make a spare ready. True: there is more to do.
  Result<bool> prepare();
  bool has_begun() const { return begun_.has_value(); }
  /// Turns an unneeded segment into a spare, or deletes it if there are as many. True: it is a
  /// spare.
  Result<bool> recycle(const Segment& segment, std::size_t ready_max);
  Result<void> keep_at_most(std::size_t ready_max);

 private:
  struct Begun {
    Spare spare = {};
    std::unique_ptr<File> file = {};
    std::uint64_t size = 0;   ///< of the complete file
    std::uint64_t bytes = 0;  ///< reserved or filled so far
  };
  struct Shared {
    std::vector<Spare> ready = {};
    std::uint64_t last_number = 0;
  };

  std::string new_name();
  Result<Begun> create(std::uint64_t size);
  Result<void> take_space(Begun& begun, bool syncs) const;  ///< the last zeros are always synced
  /// Removes the file after an error, to free its space if the disk is full.
  Result<void> take_space_or_remove(Begun& begun, bool syncs) const;

  FileSystem& files_;
  std::string directory_;
  std::uint64_t data_bytes_;
  Guarded<Shared> shared_;
  std::optional<Begun> begun_;  ///< the file that prepare() fills
};

}  // namespace proa::store
