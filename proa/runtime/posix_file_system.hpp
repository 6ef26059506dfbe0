#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proa/base/guarded.hpp"
#include "proa/port/file_system.hpp"

namespace proa {

namespace detail {
class HugePagePool;
}

/// The files of this machine. Directories get mode 0700 and files 0600, because a log holds the
/// data of clients. Errors name the operation, the path, the system's reason and a remedy. The
/// files that one object opens share their buffers for large writes, and may outlive it. Threads:
/// any.
class PosixFileSystem : public FileSystem {
 public:
  PosixFileSystem() = default;
  /// Each object keeps its own buffers.
  PosixFileSystem(const PosixFileSystem& other) noexcept : FileSystem(other) {}
  PosixFileSystem& operator=(const PosixFileSystem& /*other*/) noexcept { return *this; }

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<bool> exists(const std::string& path) override;
  /// Also syncs the parents of the directories it created.
  Result<void> create_directories(const std::string& path) override;
  Result<std::vector<DirectoryEntry>> list(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> sync_directory(const std::string& path) override;
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override;
  Result<std::unique_ptr<FileLock>> lock_existing(const std::string& path) override;
  Result<void> check_unlocked(const std::string& path) override;
  void overwrite_in_place(const std::string& directory) override;
  std::size_t block_bytes(const std::string& path) override;
  std::uint64_t capacity(const std::string& path) override;
  std::uint64_t free_bytes(const std::string& path) override;
  bool is_link(const std::string& path) override;
  bool is_mount_point(const std::string& path) override;

 private:
  /// Made by the first open, so that a global object is usable before any constructor has run.
  Guarded<std::shared_ptr<detail::HugePagePool>> huge_pages_;
};

}  // namespace proa
