#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/time.hpp"
#include "proa/testing/sim/choices.hpp"
#include "proa/testing/sim/shared_content.hpp"

namespace proa::testing {

/// The content of a file in the page cache and on the medium. A sector is dirty while the two may
/// differ. Only SimFileSystem uses it.
struct SimInode {
  SharedContent cache = {};
  SharedContent medium = {};      ///< may be longer than medium_size after a truncation
  std::uint64_t medium_size = 0;  ///< the durable length
  /// The content before the latest durable write of each place, see SimDiskOptions::keeps_older.
  SharedContent older = {};
  std::vector<std::uint32_t> dirty = {};  ///< numbers of the dirty sectors, in the order written
  std::vector<bool> is_dirty = {};        ///< by sector
  struct Version {
    std::uint32_t sector = 0;
    std::vector<std::byte> bytes = {};
  };
  /// Earlier contents of dirty sectors, see SimDiskOptions::keep_versions.
  std::vector<Version> versions = {};

  bool pages_lost = false;              ///< by a failed sync: they are clean, but not on the medium
  std::weak_ptr<const void> open = {};  ///< has one owner for each SimFile of this inode

  bool clean() const { return dirty.empty() && cache.size() == medium_size && !pages_lost; }
  void mark_clean() {
    dirty.clear();
    is_dirty.clear();
    versions.clear();
  }
};

/// A directory: its names in the page cache, its names on the medium, and the changes between the
/// two in their order.
struct SimDirectory {
  struct Node {
    std::shared_ptr<SimInode> file = {};
    std::shared_ptr<SimDirectory> directory = {};
    friend bool operator==(const Node&, const Node&) = default;
  };
  using Names = std::map<std::string, Node>;
  /// Removes the name `from` and gives `node` the name `to`. Either may be empty. A rename is one
  /// change.
  struct Change {
    std::string from = {};
    std::string to = {};
    Node node = {};
  };

  Names cache = {};
  Names medium = {};
  std::vector<Change> pending = {};
};

struct SimDiskOptions {
  std::size_t sector_bytes = 512;  ///< a power cut keeps, loses or tears a whole sector
  std::size_t block_bytes = 4096;  ///< what FileSystem::block_bytes reports
  std::uint64_t capacity_bytes = UINT64_MAX;
  std::uint64_t reported_capacity = 0;       ///< what FileSystem::capacity reports
  std::uint64_t reported_free = UINT64_MAX;  ///< what FileSystem::free_bytes reports
  Duration sync_min = std::chrono::microseconds{60};
  Duration sync_max = std::chrono::microseconds{200};
  Duration operation = std::chrono::microseconds{4};  ///< every other operation
  std::uint64_t slow_factor = 1;                      ///< multiplies everything above
  /// The medium may hold an earlier version of a sector that was written twice before a sync. True
  /// keeps these versions for PowerCuts. Otherwise the seed decides whether one reached the medium.
  bool keep_versions = false;
  /// Keeps overwritten content of the medium, for stale reads.
  bool keeps_older = false;
  bool reserves = true;  ///< File::reserve sets space aside
  bool tears = true;     ///< false: no part of an interrupted write survives a crash
};

/// A fault at one of the operations that change the disk. They are counted from 1 for each
/// SimFileSystem.
struct DiskFault {
  enum class Kind : std::uint8_t {
    io_error,    ///< the operation changes nothing
    no_space,    ///< the operation changes nothing
    sync_error,  ///< by a sync: the pages become clean, but are not on the medium
    read_error,  ///< by a read; reads are not counted, see SimDisk::fail_after
  };
  std::uint64_t at_operation = 0;
  Kind kind = Kind::io_error;
};

/// What a power cut did to unsynced changes.
struct PowerCutReport {
  std::uint64_t survived = 0;  ///< sectors
  std::uint64_t vanished = 0;
  std::uint64_t torn = 0;
  std::uint64_t names_lost = 0;  ///< changes of directories
};

/// The disk of one simulated server, which outlives the server's processes. Writes go to the page
/// cache, and sync makes them durable. The page cache survives a crash of the process. In a power
/// cut each unsynced sector survives, is lost or is torn, independently of the others. Each file
/// length and each change of a directory survives or is lost. Threads: one.
class SimDisk {
 public:
  SimDisk(SimDiskOptions options, Choices choices);

  /// Draws what survives of all unsynced changes. Afterwards page cache and medium are equal.
  PowerCutReport cut_power();
  /// A power cut that loses every unsynced change.
  void lose_everything_unsynced();
  /// Evicts the pages that a failed sync has left clean, of the files without later writes.
  void drop_lost_pages();
  /// Writes a drawn part of the page cache back, as a kernel may at any time.
  void write_back_some();
  /// An independent copy of disk and page cache.
  std::unique_ptr<SimDisk> clone(std::uint64_t seed) const;
  /// Inverts one bit of a file, on the medium and in the page cache. False: no such byte.
  bool flip_bit(const std::string& path, std::uint64_t offset, std::uint32_t bit);
  /// Overwrites bytes in the same way. False: the file is shorter, or has these bytes already.
  bool damage(const std::string& path, std::uint64_t offset, ByteView bytes);
  /// Removes a file, or a folder with its content, on the medium too. Open files stay usable.
  /// False: there is none.
  bool lose(const std::string& path);
  /// The medium still holds damaged content that was neither overwritten, renamed nor removed.
  bool is_damaged() const;
  void forget_damage() { damages_.clear(); }  ///< is_damaged() ignores it then
  /// Visits the files in the page cache, by path.
  void for_each_file(
      const std::function<void(const std::string& path, const SimInode& file)>& visit) const;

  /// Equal for two disks with the same page cache and the same medium.
  std::uint64_t fingerprint() const;

  /// Fails the `count`-th next operation that can have this kind of fault, in any process. The one
  /// after that succeeds. `sync_error` does not apply to syncs of directories.
  void fail_after(std::uint64_t count, DiskFault::Kind kind) { due_ = Due{kind, count}; }
  bool has_fault_due() const { return due_.has_value(); }
  void forget_fault() { due_.reset(); }
  /// Called right before an operation fails because of the disk.
  void on_fault(Fn<void(DiskFault::Kind)> hook) { on_fault_ = std::move(hook); }

  void stall_next_sync(Duration extra) { stall_ += extra; }
  void end_stall() { stall_ = {}; }
  bool stalls() const { return stall_ > Duration{}; }  ///< its next sync takes longer
  SimDiskOptions& options() { return options_; }
  const SimDiskOptions& options() const { return options_; }
  std::uint64_t bytes_used() const;

 private:
  friend class SimFileSystem;
  friend class SimFile;
  friend class SimFileLock;
  friend class PowerCuts;

  /// Whether the current operation is the one that fails.
  bool fails_now(DiskFault::Kind kind) {
    if (!due_ || due_->kind != kind) [[likely]]
      return false;
    if (--due_->count > 0) return false;
    due_.reset();
    tell_fault(kind);
    return true;
  }
  void tell_fault(DiskFault::Kind kind) {
    if (on_fault_) on_fault_(kind);
  }

  SimDirectory* parent_of(const std::string& path) const;
  std::shared_ptr<SimInode> find(const std::string& path) const;

  enum class Fate { survives, vanishes, torn };
  void decide(SimInode& inode, PowerCutReport& report);
  void decide_sector(SimInode& inode, std::uint32_t sector, std::uint64_t size, Fate fate);
  void decide(SimDirectory& directory, PowerCutReport& report);
  void write_sector_back(SimInode& inode, std::uint32_t sector) const {
    write_sectors_back(inode, sector, 1);
  }
  void write_sectors_back(SimInode& inode, std::uint64_t first, std::uint64_t count) const;
  void write_all_back(SimInode& inode) const;

  SimDiskOptions options_;
  Choices random_;
  std::shared_ptr<SimDirectory> root_;
  std::map<std::string, std::uint64_t> locks_;  ///< path to the mount that holds it
  std::uint64_t mounts_ = 0;
  Duration stall_ = {};
  struct Due {
    DiskFault::Kind kind = {};
    std::uint64_t count = 0;
  };
  std::optional<Due> due_;
  Fn<void(DiskFault::Kind)> on_fault_;
  struct Damage {
    std::weak_ptr<SimInode> file = {};
    std::string path = {};
    std::uint64_t offset = 0;
    std::vector<std::byte> bytes = {};
  };
  std::vector<Damage> damages_;
};

inline void apply_change(SimDirectory::Names& names, const SimDirectory::Change& change) {
  if (!change.from.empty()) names.erase(change.from);
  if (!change.to.empty()) names[change.to] = change.node;
}

}  // namespace proa::testing
