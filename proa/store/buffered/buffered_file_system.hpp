#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "proa/base/fn.hpp"
#include "proa/base/guarded.hpp"
#include "proa/port/file_system.hpp"

namespace proa::testing {

class BufferedFile;

/// What a sync does. Tests use it to inject disk errors.
enum class SyncFate : std::uint8_t {
  done,
  forgotten,  ///< reports success and writes nothing
  failed,     ///< io_error; the unsynced writes are lost
};
using SyncJudge = Fn<SyncFate(const std::string& path)>;

/// For tests: keeps unsynced writes in this process, so that SIGKILL loses what a power cut would
/// lose. That shows a server that acknowledges before its sync. Contents and lengths reach the
/// files below with sync(); created, renamed and removed names at once. Threads: as FileSystem.
class BufferedFileSystem final : public FileSystem {
 public:
  /// Each sync calls `judge`, on any thread, one call at a time for a file.
  explicit BufferedFileSystem(std::shared_ptr<FileSystem> below, SyncJudge judge = {});

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<bool> exists(const std::string& path) override { return below_->exists(path); }
  Result<void> create_directories(const std::string& path) override {
    return below_->create_directories(path);
  }
  Result<std::vector<DirectoryEntry>> list(const std::string& path) override {
    return below_->list(path);
  }
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> sync_directory(const std::string& path) override {
    return below_->sync_directory(path);
  }
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    return below_->lock(path);
  }
  Result<std::unique_ptr<FileLock>> lock_existing(const std::string& path) override {
    return below_->lock_existing(path);
  }
  Result<void> check_unlocked(const std::string& path) override {
    return below_->check_unlocked(path);
  }
  void overwrite_in_place(const std::string& directory) override {
    below_->overwrite_in_place(directory);
  }
  std::size_t block_bytes(const std::string& path) override { return below_->block_bytes(path); }
  std::uint64_t capacity(const std::string& path) override { return below_->capacity(path); }
  std::uint64_t free_bytes(const std::string& path) override { return below_->free_bytes(path); }
  bool is_link(const std::string& path) override { return below_->is_link(path); }

 private:
  struct Names {
    std::map<std::string, std::shared_ptr<BufferedFile>> open = {};  ///< by path
  };

  std::shared_ptr<FileSystem> below_;
  std::shared_ptr<SyncJudge> judge_;
  Guarded<Names> names_ = {};
};

}  // namespace proa::testing
