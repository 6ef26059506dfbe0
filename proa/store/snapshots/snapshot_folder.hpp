#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "proa/base/guarded.hpp"
#include "proa/store/file_snapshot_store.hpp"
#include "proa/store/snapshots/snapshot_meta_json.hpp"

namespace proa {

namespace store {
inline constexpr const char* kMetaName = "meta.json";
inline constexpr const char* kStateName = "state.bin";
inline constexpr const char* kDamagedName = "damaged";  ///< the snapshot that was set aside

/// The directory of a snapshot while it is written or removed.
inline std::string unfinished_name(const std::string& id) { return id + ".tmp"; }
bool is_newer(const SnapshotMeta& a, const SnapshotMeta& b);
}  // namespace store

/// The directory of all snapshots. The store and its sinks share it. Threads: any.
class FileSnapshotStore::Folder {
 public:
  Folder(std::shared_ptr<FileSystem> files, const std::string& directory,
         FileSnapshotOptions options);

  FileSystem& files() { return *files_; }
  const std::string& root() const { return root_; }
  FileSnapshotOptions& options() { return options_; }
  std::string path(const std::string& name) const;
  static bool is_name(const std::string& id);

  /// Fails now, and not at the first snapshot, if the directory is not writable.
  Result<void> probe();

  Result<store::MetaFile> read_meta(const std::string& name) const;
  Result<void> write_meta(const std::string& name, const store::MetaFile& meta);
  struct Skipped {
    /// Their directory has another name than their id, as that of a copy has. They cannot be
    /// opened, and must not count for `retain`.
    std::vector<SnapshotMeta> misnamed = {};
    std::vector<std::string> damaged = {};  ///< why their meta.json cannot be used
  };
  /// All finished snapshots with a valid meta.json, newest first. An I/O error is returned and not
  /// taken for damage: the log may need this snapshot, and the next try may read it. A directory
  /// that was deleted has no snapshots.
  Result<std::vector<SnapshotMeta>> list_all(Skipped* skipped = nullptr) const;

  Result<void> remove_unfinished();  ///< all of them, so no sink may be open
  Result<void> remove_finished(const std::string& id);
  /// Removes the oldest of list_all() beyond `retain`.
  Result<void> remove_old(const std::vector<SnapshotMeta>& stored);
  /// Removes an unfinished directory. After an error it is a leftover.
  Result<void> discard(const std::string& name);
  void remove_leftovers();
  bool is_leftover(const std::string& name);

 private:
  using Names = std::set<std::string>;

  Result<void> remove(const std::string& name);
  Result<void> remove_renamed(const std::string& name);
  Result<void> remember_if_failed(const std::string& name, Result<void> step);

  std::shared_ptr<FileSystem> files_;
  std::string root_;
  FileSnapshotOptions options_;
  Guarded<Names> leftovers_;
};

}  // namespace proa
