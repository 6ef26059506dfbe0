#pragma once

#include <memory>
#include <string>

#include "proa/testing/sim/sim_file_system.hpp"

namespace proa::testing {

/// An open file of a SimFileSystem. The file system must outlive it.
class SimFile final : public File {
 public:
  SimFile(SimFileSystem& system, std::string path, std::shared_ptr<SimInode> inode);

  using File::write_at;
  Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> buffer) const override;
  Result<void> write_at(std::uint64_t offset, std::span<const ByteView> pieces) override;
  Result<void> sync() override;
  Result<void> truncate(std::uint64_t size) override;
  Result<bool> reserve(std::uint64_t size) override;
  Result<std::uint64_t> size() const override;
  const std::string& path() const override { return path_; }
  std::optional<bool> is_at_path() const override;
  void free_if_removed() override;

 private:
  Result<void> check_space(const char* what, std::uint64_t end) const;
  void put(std::uint64_t offset, ByteView bytes);
  void write_until_crash(std::uint64_t offset, std::span<const ByteView> pieces);
  void mark_dirty(std::uint64_t begin, std::uint64_t end);
  void keep_version(std::uint32_t sector);
  Result<void> finish_sync();

  SimFileSystem& system_;
  std::string path_;
  std::shared_ptr<SimInode> inode_;
  std::shared_ptr<const void> open_;  ///< see SimInode::open
};

/// A lock on a path, held by one mount.
class SimFileLock final : public FileLock {
 public:
  SimFileLock(std::shared_ptr<SimDisk> disk, std::string path, std::uint64_t mount)
      : disk_(std::move(disk)), path_(std::move(path)), mount_(mount) {}
  ~SimFileLock() override;

 private:
  std::shared_ptr<SimDisk> disk_;
  std::string path_;
  std::uint64_t mount_;
};

inline Failure file_error(const char* what, const std::string& path, const char* why) {
  return fail(Errc::io_error, std::string("cannot ") + what + " " + path + ": " + why);
}

}  // namespace proa::testing
