#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proa/port/file_system.hpp"
#include "proa/port/stable_store.hpp"
#include "proa/store/file_snapshot_store.hpp"
#include "proa/store/wal.hpp"

namespace proa {

struct StorageOptions {
  WalOptions log = {};
  FileSnapshotOptions snapshots = {};
};

/// The three stores of a server in one data directory. The directory stays locked while any of them
/// exists.
struct Storage {
  std::shared_ptr<LogStore> logs = {};
  std::shared_ptr<StableStore> stable = {};
  std::shared_ptr<SnapshotStore> snapshots = {};
  std::shared_ptr<FileLock> lock = {};
};

/// Locks the directory for this process and creates it if it is missing. Raft::create opens the
/// stores. Errors, none of which changes stored data: busy, another process uses it;
/// invalid_config, it holds other files or lacks a disk that was mounted in it;
/// unsupported_protocol, a newer version wrote it; corrupt; io_error. Blocking.
Result<Storage> open_storage(const std::shared_ptr<FileSystem>& files, const std::string& directory,
                             StorageOptions options);

/// What the log and the snapshots of a server hold.
struct StoredState {
  LogPosition last = {};
  Configuration members = {};  ///< the newest that is stored; empty if there is none
  std::vector<std::string> unlisted_snapshots = {};  ///< see SnapshotStore::unlisted
  bool is_under_repair = false;                      ///< it lacks entries that it has acknowledged
};

/// Reads the data of a stopped server and changes nothing. Errors: as open_storage and
/// LogStore::open. Blocking.
Result<StoredState> inspect_storage(const std::shared_ptr<FileSystem>& files,
                                    const std::string& directory);

}  // namespace proa
