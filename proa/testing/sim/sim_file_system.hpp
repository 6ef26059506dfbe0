#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/fn.hpp"
#include "proa/port/file_system.hpp"
#include "proa/testing/sim/sim_disk.hpp"

namespace proa::testing {

/// An operation that changes the disk.
struct DiskOperation {
  std::uint64_t number = 0;  ///< counted from 1
  const char* what = "";
  const std::string& path;
  std::uint64_t bytes = 0;  ///< of a write
};

/// The file system of one process on a SimDisk. Counts the operations that change the disk, and can
/// crash the process at one of them. That operation and all later ones fail and change nothing,
/// except that a write may reach the page cache in part. The owner of the process destroys its
/// objects after the running task has returned. Threads: one.
class SimFileSystem final : public FileSystem {
 public:
  explicit SimFileSystem(std::shared_ptr<SimDisk> disk);
  ~SimFileSystem() override;
  SimFileSystem(const SimFileSystem&) = delete;
  SimFileSystem& operator=(const SimFileSystem&) = delete;

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<bool> exists(const std::string& path) override;
  Result<void> create_directories(const std::string& path) override;
  Result<std::vector<DirectoryEntry>> list(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> sync_directory(const std::string& path) override;
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override;
  Result<void> check_unlocked(const std::string& path) override;
  std::size_t block_bytes(const std::string& path) override;
  std::uint64_t capacity(const std::string& path) override;
  std::uint64_t free_bytes(const std::string& path) override;

  /// Crashes the process at the `count`-th next operation that changes the disk.
  void crash_after(std::uint64_t count) { crash_at_ = operations_ + count; }
  /// The same. If it is a write, its first `bytes` reach the page cache; without this a drawn
  /// number.
  void crash_after(std::uint64_t count, std::uint64_t bytes) {
    crash_after(count);
    crash_bytes_ = bytes;
  }
  /// Called right before each operation that changes the disk, when the disk has the state that a
  /// crash at this operation leaves.
  void set_on_change(Fn<void(const DiskOperation&)> hook) { on_change_ = std::move(hook); }
  void crash();  ///< every later operation fails and changes nothing
  bool crashed() const { return crashed_; }
  /// Called once, inside the operation at which the process crashes.
  void set_on_crash(Fn<void()> hook) { on_crash_ = std::move(hook); }
  /// Crashes the process right before or right after its next sync.
  enum class Moment : std::uint8_t { before_sync, after_sync };
  void crash_at_next(Moment moment) { crash_moment_ = moment; }

  void cancel_crash() {
    crash_at_ = 0;
    crash_bytes_.reset();
    crash_moment_.reset();
  }

  void inject(DiskFault fault) { faults_.push_back(fault); }
  std::uint64_t operations() const { return operations_; }
  std::uint64_t syncs() const { return syncs_; }

  /// The duration of all operations since the last call.
  Duration take_cost();

 private:
  friend class SimFile;
  friend class SimFileLock;

  Result<void> begin_change(const char* what, const std::string& path, std::uint64_t bytes = 0);
  Result<void> alive(const char* what, const std::string& path) const;
  std::optional<DiskFault::Kind> fault_now() const;
  void charge(Duration cost) { cost_ += cost * static_cast<std::int64_t>(options().slow_factor); }
  void charge_sync();
  const SimDiskOptions& options() const { return disk_->options_; }

  struct Place {
    std::shared_ptr<SimDirectory> directory = {};
    std::string name = {};
  };
  Result<Place> place_of(const char* what, const std::string& path) const;
  std::shared_ptr<SimDirectory> directory_at(const std::string& path) const;
  void change(SimDirectory& directory, SimDirectory::Change change);

  std::shared_ptr<SimDisk> disk_;
  const std::uint64_t mount_;
  std::uint64_t operations_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t crash_at_ = 0;
  std::optional<std::uint64_t> crash_bytes_;  ///< of a write; not set: drawn
  std::optional<Moment> crash_moment_;
  bool crashed_ = false;
  Fn<void()> on_crash_;
  Fn<void(const DiskOperation&)> on_change_;
  std::vector<DiskFault> faults_;
  Duration cost_ = {};
};

}  // namespace proa::testing
