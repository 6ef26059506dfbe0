#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "proa/testing/sim/sim_file_system.hpp"

// A simulated disk on which a test acts in the middle of a call, as another thread would.
namespace proa {

struct Watch {
  Fn<void()> before_read = {};  ///< called once
  Fn<void(const std::string& path)> before_open = {};
  std::string dropped = {};  ///< from the page cache, as ranges of MiB
  std::uint64_t reads = 0;
};

class WatchedFile final : public File {
 public:
  WatchedFile(std::unique_ptr<File> file, Watch& watch) : file_(std::move(file)), watch_(watch) {}
  Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> buffer) const override {
    ++watch_.reads;
    if (watch_.before_read) std::exchange(watch_.before_read, {})();
    return file_->read_at(offset, buffer);
  }
  Result<void> write_at(std::uint64_t offset, std::span<const ByteView> pieces) override {
    return file_->write_at(offset, pieces);
  }
  Result<void> sync() override { return file_->sync(); }
  Result<void> truncate(std::uint64_t size) override { return file_->truncate(size); }
  Result<std::uint64_t> size() const override { return file_->size(); }
  const std::string& path() const override { return file_->path(); }
  void drop_from_cache(std::uint64_t offset, std::uint64_t bytes) const override {
    watch_.dropped +=
        std::to_string(offset >> 20) + "-" + std::to_string((offset + bytes) >> 20) + " ";
  }

 private:
  std::unique_ptr<File> file_;
  Watch& watch_;
};

class WatchedFiles final : public FileSystem {
 public:
  explicit WatchedFiles(Watch& watch)
      : WatchedFiles(watch, std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1)) {}
  WatchedFiles(Watch& watch, std::shared_ptr<testing::SimDisk> disk)
      : files_(std::move(disk)), watch_(watch) {}
  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (watch_.before_open) watch_.before_open(path);
    PROA_TRY(std::unique_ptr<File> file, files_.open(path, mode));
    return std::make_unique<WatchedFile>(std::move(file), watch_);
  }
  Result<bool> exists(const std::string& path) override { return files_.exists(path); }
  Result<void> create_directories(const std::string& path) override {
    return files_.create_directories(path);
  }
  Result<std::vector<DirectoryEntry>> list(const std::string& path) override {
    return files_.list(path);
  }
  Result<void> rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }
  Result<void> remove(const std::string& path) override { return files_.remove(path); }
  Result<void> sync_directory(const std::string& path) override {
    return files_.sync_directory(path);
  }
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    return files_.lock(path);
  }
  std::size_t block_bytes(const std::string& path) override { return files_.block_bytes(path); }

 private:
  testing::SimFileSystem files_;
  Watch& watch_;
};

}  // namespace proa
