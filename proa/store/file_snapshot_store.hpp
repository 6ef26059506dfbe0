#pragma once

#include <memory>
#include <string>

#include "proa/base/fn.hpp"
#include "proa/port/file_system.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa {

struct FileSnapshotOptions {
  std::size_t retain = 2;  ///< newest snapshots to keep; at least 1
  /// Milliseconds since 1970, for the names. Without it names count from 1.
  Fn<std::int64_t()> unix_milliseconds = {};
  /// For tests: a small state gets a late check too, see FileSnapshotStore::kLateCheckBytesMin.
  bool checks_small_states_late = false;
};

/// Snapshots in the directory layout of hashicorp/raft's FileSnapshotStore: either program reads
/// the other's snapshots. The state is synced every kSyncBytes, so that a sync of the log does
/// not wait for a large backlog of the disk. If an old snapshot cannot be removed, the next
/// create() tries again. Once a write has failed or thrown, further writes and the first close
/// fail. The files are described in docs/internals/storage.md. Threads: as SnapshotStore.
class FileSnapshotStore final : public SnapshotStore {
 public:
  static constexpr std::uint64_t kSyncBytes = std::uint64_t{8} << 20;
  /// A smaller state is always checked first: that takes less time than one failed transfer.
  static constexpr std::uint64_t kLateCheckBytesMin = std::uint64_t{4} << 20;

  /// The snapshots are in `<directory>/snapshots`, as in hashicorp/raft.
  FileSnapshotStore(std::shared_ptr<FileSystem> files, const std::string& directory,
                    FileSnapshotOptions options);
  ~FileSnapshotStore() override;

  Result<void> open() override;
  Result<std::unique_ptr<SnapshotSink>> create(const SnapshotMeta& meta) override;
  /// At most `retain`, without those whose meta.json is damaged. One whose directory has another
  /// name than its id is listed only if there is no other, and cannot be opened.
  Result<std::vector<SnapshotMeta>> list() const override;
  Result<std::vector<std::string>> unlisted() const override;
  /// Reads the whole state once to check it. Errors: snapshot_not_found, corrupt.
  Result<OpenSnapshot> open(const std::string& id) const override;
  Result<OpenSnapshot> open_with_late_check(const std::string& id) const override;
  Result<void> remove(const std::string& id) override;
  /// Renames its directory to `damaged`.
  Result<void> set_aside(const std::string& id) override;

 private:
  class Folder;
  class Sink;
  Result<OpenSnapshot> open_state(const std::string& id, std::uint64_t late_check_bytes_min) const;

  std::shared_ptr<Folder> folder_;
};

}  // namespace proa
