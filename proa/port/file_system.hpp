#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa {

/// An open file. Writes are durable once sync() has returned. Blocking. Threads: one at a time,
/// except read_at and drop_from_cache, which may run beside other calls. Errors: io_error with
/// path, operation and the system's reason.
class File {
 public:
  virtual ~File() = default;  ///< closes without a sync
  /// Reads up to buffer.size() bytes; fewer only at the end of the file.
  virtual Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> buffer) const = 0;
  /// Writes all pieces in order and extends the file if needed. After an error any part of them may
  /// be in the file.
  virtual Result<void> write_at(std::uint64_t offset, std::span<const ByteView> pieces) = 0;
  Result<void> write_at(std::uint64_t offset, ByteView bytes) {
    return write_at(offset, std::span<const ByteView>{&bytes, 1});
  }
  virtual Result<void> sync() = 0;  ///< data and length (fdatasync); not the directory entry
  virtual Result<void> truncate(std::uint64_t size) = 0;
  /// Extends the file to `size` and sets the space aside, so that later writes there cannot find
  /// the disk full. The new part reads as zeros. False: this file system cannot, and nothing
  /// changed.
  virtual Result<bool> reserve(std::uint64_t /*size*/) { return false; }
  virtual Result<std::uint64_t> size() const = 0;
  virtual const std::string& path() const = 0;
  /// Whether path() still leads to this file. Nothing: this file system cannot tell. Any thread.
  virtual std::optional<bool> is_at_path() const { return std::nullopt; }
  /// Frees the space of a removed file in small steps: some disks hold up all syncs while they free
  /// a large file. Without effect if the file has another name or is open elsewhere. The close
  /// frees what is left. If the removal is not durable, a crash may bring back a shorter file.
  virtual void free_if_removed() {}
  /// Advises that these durable bytes will not be read again soon, so they may leave the page
  /// cache.
  virtual void drop_from_cache(std::uint64_t /*offset*/, std::uint64_t /*bytes*/) const {}
};

/// A lock that is held until the object is destroyed or the process ends.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

struct DirectoryEntry {
  std::string name = {};
  bool is_directory = false;
};

enum class OpenMode : std::uint8_t {
  read,        ///< must exist
  write,       ///< read and write; must exist
  create,      ///< read and write; created if missing
  create_new,  ///< read and write; must not exist
};

/// The disk. A new, renamed or removed name is durable after sync_directory of its directory. Paths
/// use `/`. Blocking. Threads: any.
class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual Result<bool> exists(const std::string& path) = 0;
  virtual Result<void> create_directories(
      const std::string& path) = 0;  ///< mode 0700, with parents
  virtual Result<std::vector<DirectoryEntry>> list(
      const std::string& path) = 0;  ///< sorted by name
  /// Replaces a file `to` atomically. Open files stay usable.
  virtual Result<void> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<void> remove(const std::string& path) = 0;  ///< a file or an empty directory
  virtual Result<void> sync_directory(const std::string& path) = 0;
  /// Errors: busy if another process holds the lock; the detail names that process if known.
  virtual Result<std::unique_ptr<FileLock>> lock(const std::string& path) = 0;
  /// Errors: busy, as lock(). Takes no lock and changes nothing.
  virtual Result<void> check_unlocked(const std::string& /*path*/) { return {}; }
  /// For an empty directory whose files will be overwritten often: btrfs then writes them in place
  /// instead of copying each block. Without effect where that is not possible.
  virtual void overwrite_in_place(const std::string& /*directory*/) {}
  /// A write that a crash interrupts damages whole blocks of this size: at least 4096 bytes, more
  /// if the device reports more.
  virtual std::size_t block_bytes(const std::string& path) = 0;
  /// What the file system at `path` can hold, with everything that is on it; 0: unknown.
  virtual std::uint64_t capacity(const std::string& /*path*/) { return 0; }
  /// What still fits there; UINT64_MAX: unknown.
  virtual std::uint64_t free_bytes(const std::string& /*path*/) { return UINT64_MAX; }
  /// Whether `path` is a symbolic link. The other functions follow one, except rename and remove.
  virtual bool is_link(const std::string& /*path*/) { return false; }
  /// Whether a file system is mounted at `path`.
  virtual bool is_mount_point(const std::string& /*path*/) { return false; }
  /// As lock(), for a file that exists and stays unchanged. nullptr: this file system cannot.
  virtual Result<std::unique_ptr<FileLock>> lock_existing(const std::string& /*path*/) {
    return std::unique_ptr<FileLock>{};
  }
};

}  // namespace proa
