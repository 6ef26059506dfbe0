#include "proa/store/snapshots/snapshot_folder.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "proa/store/format/directory.hpp"

namespace proa {
namespace {

using store::kMetaName;
using store::kStateName;

constexpr std::uint64_t kMetaBytesMax = std::uint64_t{64} << 20;

bool is_unfinished(const std::string& name) { return name.ends_with(store::unfinished_name("")); }

}  // namespace

/// Of two with the same end, the ids differ only in their times. A longer number is a later time.
bool store::is_newer(const SnapshotMeta& a, const SnapshotMeta& b) {
  return std::forward_as_tuple(a.last, a.id.size(), a.id) >
         std::forward_as_tuple(b.last, b.id.size(), b.id);
}

FileSnapshotStore::Folder::Folder(std::shared_ptr<FileSystem> files, const std::string& directory,
                                  FileSnapshotOptions options)
    : files_(std::move(files)),
      root_(store::join(directory, "snapshots")),
      options_(std::move(options)) {}

std::string FileSnapshotStore::Folder::path(const std::string& name) const {
  return store::join(root_, name);
}

bool FileSnapshotStore::Folder::is_name(const std::string& id) {
  return !id.empty() && !id.contains('/');
}

/// The file has the name that hashicorp/raft uses for the same check.
Result<void> FileSnapshotStore::Folder::probe() {
  const std::string probe = path("permTest");
  PROA_TRY(files_->open(probe, OpenMode::create));
  return files_->remove(probe);
}

Result<store::MetaFile> FileSnapshotStore::Folder::read_meta(const std::string& name) const {
  const std::string meta_path = store::join(path(name), kMetaName);
  PROA_TRY(const auto file, files_->open(meta_path, OpenMode::read));
  PROA_TRY(const std::uint64_t size, file->size());
  if (size > kMetaBytesMax)
    return fail(Errc::corrupt, meta_path + ": larger than 64 MiB; the snapshot cannot be used");
  std::string text(size, '\0');
  PROA_TRY(const std::size_t count,
           file->read_at(0, std::as_writable_bytes(std::span<char>{text})));
  text.resize(count);
  auto meta = store::decode_meta(text);
  if (!meta) meta.error().detail = meta_path + ": " + meta.error().detail;
  return meta;
}

Result<void> FileSnapshotStore::Folder::write_meta(const std::string& name,
                                                   const store::MetaFile& meta) {
  PROA_TRY(const auto file, files_->open(store::join(path(name), kMetaName), OpenMode::create));
  PROA_TRY(file->truncate(0));
  PROA_TRY(file->write_at(0, view_of(store::encode_meta(meta))));
  return file->sync();
}

Result<std::vector<SnapshotMeta>> FileSnapshotStore::Folder::list_all(Skipped* skipped) const {
  std::vector<SnapshotMeta> metas;
  auto entries = files_->list(root_);
  if (!entries && !files_->exists(root_).value_or(true)) return metas;
  if (!entries) return fail(std::move(entries).error());
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.is_directory || is_unfinished(entry.name)) continue;
    if (entry.name == store::kDamagedName) continue;
    if (entry.name == "lost+found") continue;  // of a mount; only root may look into it
    PROA_TRY(const bool there, files_->exists(store::join(path(entry.name), kMetaName)));
    if (!there) {
      PROA_TRY(const bool has_state, files_->exists(store::join(path(entry.name), kStateName)));
      if (has_state && skipped != nullptr)
        skipped->damaged.push_back(path(entry.name) + " has no " + kMetaName);
      continue;
    }
    auto meta = read_meta(entry.name);
    if (!meta && meta.error().code == Errc::io_error) {
      // Another thread may have removed it as an old one.
      if (files_->exists(path(entry.name)).value_or(true)) return fail(std::move(meta).error());
    }
    if (meta && meta->meta.id == entry.name) {
      metas.push_back(std::move(meta->meta));
    } else if (meta && skipped != nullptr) {
      skipped->misnamed.push_back(std::move(meta->meta));
    } else if (skipped != nullptr) {
      skipped->damaged.push_back(std::move(meta).error().detail);
    }
  }
  std::sort(metas.begin(), metas.end(), store::is_newer);
  return metas;
}

// ---- Removal ----

Result<void> FileSnapshotStore::Folder::remove_unfinished() {
  PROA_TRY(const auto entries, files_->list(root_));
  for (const DirectoryEntry& entry : entries) {
    if (entry.is_directory && is_unfinished(entry.name)) PROA_TRY(remove(entry.name));
  }
  return {};
}

Result<void> FileSnapshotStore::Folder::remove_finished(const std::string& id) {
  const std::string unfinished = store::unfinished_name(id);
  PROA_TRY(files_->rename(path(id), path(unfinished)));
  return remove_renamed(unfinished);
}

Result<void> FileSnapshotStore::Folder::remove_old(const std::vector<SnapshotMeta>& stored) {
  for (std::size_t i = options_.retain; i < stored.size(); ++i)
    PROA_TRY(remove_finished(stored[i].id));
  return {};
}

/// The new name is synced before a file is removed: after a crash a snapshot with its old name and
/// without meta.json would never be removed.
Result<void> FileSnapshotStore::Folder::remove_renamed(const std::string& name) {
  PROA_TRY(remember_if_failed(name, files_->sync_directory(root_)));
  return discard(name);
}

Result<void> FileSnapshotStore::Folder::discard(const std::string& name) {
  return remember_if_failed(name, remove(name));
}

Result<void> FileSnapshotStore::Folder::remember_if_failed(const std::string& name,
                                                           Result<void> step) {
  if (!step) leftovers_.with([&](Names& all) { all.insert(name); });
  return step;
}

void FileSnapshotStore::Folder::remove_leftovers() {
  const auto names = leftovers_.with([](Names& all) { return std::exchange(all, {}); });
  for (const std::string& name : names) {
    if (files_->exists(path(name)).value_or(true)) (void)remove_renamed(name);  // or next time
  }
}

bool FileSnapshotStore::Folder::is_leftover(const std::string& name) {
  return leftovers_.with([&](const Names& all) { return all.contains(name); });
}

/// Leaves what is not ours: the target of a link, and other files with their directory.
Result<void> FileSnapshotStore::Folder::remove(const std::string& name) {
  if (files_->is_link(path(name))) return files_->remove(path(name));
  PROA_TRY(const auto entries, files_->list(path(name)));
  const auto is_ours = [](const DirectoryEntry& entry) {
    return entry.name == kMetaName || entry.name == kStateName;
  };
  for (const DirectoryEntry& entry : entries) {
    const std::string file = store::join(path(name), entry.name);
    if (entry.name == kMetaName) PROA_TRY(files_->remove(file));
    if (entry.name == kStateName) PROA_TRY(store::remove_large_file(*files_, file));
  }
  return std::ranges::all_of(entries, is_ours) ? files_->remove(path(name)) : Result<void>{};
}

}  // namespace proa
