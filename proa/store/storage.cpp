#include "proa/store/storage.hpp"

#include <algorithm>
#include <charconv>

#include "proa/model/damage_advice.hpp"
#include "proa/model/replaced_log.hpp"
#include "proa/store/format/directory.hpp"
#include "proa/store/stable/file_stable_store.hpp"
#include "proa/store/wal/wal_recovery.hpp"

namespace proa {
namespace {

constexpr unsigned kFormat = 1;
constexpr const char* kMarkerName = "proa-format";
constexpr const char* kUnfinishedMarkerName = "proa-format.tmp";
constexpr const char* kLockName = "lock";
constexpr std::string_view kMarkerText = "proa data directory, format ";
constexpr std::size_t kMarkerBytesMax = 64;

/// Files that a directory without the marker may hold.
bool is_ours_before_the_marker(const std::string& name) {
  return name == kLockName || name == kUnfinishedMarkerName || name == "lost+found";
}

bool is_hashicorp_raft(const std::string& name) {
  return name == "raft.db" || name == "wal-meta.db" || name == "peers.json";
}

Result<void> check_marker(FileSystem& files, const std::string& path) {
  PROA_TRY(const auto file, files.open(path, OpenMode::read));
  std::string text(kMarkerBytesMax, '\0');
  PROA_TRY(const std::size_t count,
           file->read_at(0, std::as_writable_bytes(std::span<char>{text})));
  text.resize(count);
  const std::string_view digits =
      std::string_view{text}.substr(std::min(text.size(), kMarkerText.size()));
  unsigned format = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), format);
  const bool whole =
      error == std::errc{} && end + 1 == digits.data() + digits.size() && *end == '\n';
  if (!text.starts_with(kMarkerText) || !whole || format == 0) {
    return refused(Errc::corrupt, path + ": damaged: its first line must be `" +
                                      std::string(kMarkerText) + std::to_string(kFormat) + "`");
  }
  if (format > kFormat) {
    return refused(Errc::unsupported_protocol,
                   path + ": the directory has format " + std::to_string(format) +
                       ", this version reads formats up to " + std::to_string(kFormat) +
                       "; start the newer version again");
  }
  return {};
}

/// Refuses a directory that holds files of another program.
Result<void> refuse_other_files(FileSystem& files, const std::string& directory) {
  PROA_TRY(const bool there, files.exists(directory));
  if (!there) return {};
  PROA_TRY(const bool marked, files.exists(store::join(directory, kMarkerName)));
  if (marked) return check_marker(files, store::join(directory, kMarkerName));
  PROA_TRY(const auto entries, files.list(directory));
  const auto foreign = std::find_if(entries.begin(), entries.end(), [](const auto& entry) {
    return !is_ours_before_the_marker(entry.name);
  });
  if (foreign == entries.end()) return {};
  const bool hashicorp = std::any_of(entries.begin(), entries.end(), [](const auto& entry) {
    return is_hashicorp_raft(entry.name);
  });
  if (hashicorp) {
    return refused(Errc::invalid_config,
                   directory +
                       " holds the data of a hashicorp/raft server; give this server an "
                       "empty directory and add it to the cluster as a new member");
  }
  if (std::ranges::contains(entries, "stable", &DirectoryEntry::name)) {
    return refused(Errc::invalid_config,
                   directory + " looks like a data directory of proa, but lacks the file " +
                       kMarkerName + "; delete nothing. If it is one, write the line `" +
                       std::string(kMarkerText) + std::to_string(kFormat) + "` to that file");
  }
  return refused(Errc::invalid_config, directory + " is not a data directory of proa: it holds " +
                                           foreign->name + "; use an empty directory");
}

/// Makes the marker durable before anything else is written.
Result<void> mark(FileSystem& files, const std::string& directory) {
  const std::string path = store::join(directory, kMarkerName);
  PROA_TRY(const bool marked, files.exists(path));
  if (marked) return files.sync_directory(directory);
  files.overwrite_in_place(directory);  // so that a full disk still takes terms and votes
  const std::string unfinished = store::join(directory, kUnfinishedMarkerName);
  PROA_TRY(const auto file, files.open(unfinished, OpenMode::create));
  PROA_TRY(file->truncate(0));
  PROA_TRY(file->write_at(0, view_of(std::string(kMarkerText) + std::to_string(kFormat) + "\n")));
  PROA_TRY(file->sync());
  PROA_TRY(files.rename(unfinished, path));
  return files.sync_directory(directory);
}

/// An operator may take the lock file for a stale one and remove it, so the marker is locked too.
Result<std::shared_ptr<FileLock>> lock_and_mark(FileSystem& files, const std::string& directory) {
  struct Locks final : FileLock {
    std::unique_ptr<FileLock> of_lock_file = {};
    std::unique_ptr<FileLock> of_marker = {};
  };
  auto locks = std::make_shared<Locks>();
  PROA_TRY(locks->of_lock_file, files.lock(store::join(directory, kLockName)));
  PROA_TRY(mark(files, directory));
  PROA_TRY(locks->of_marker, files.lock_existing(store::join(directory, kMarkerName)));
  return locks;
}

/// A start would take the folder of a disk that is not mounted for lost data. When that disk came
/// back, it would lack what the server has acknowledged since. So a file notes each mount.
Result<void> check_mounted(FileSystem& files, const std::string& directory, const char* name) {
  const std::string folder = store::join(directory, name);
  const std::string note = folder + ".mounted";
  PROA_TRY(const bool was_mounted, files.exists(note));
  if (was_mounted == files.is_mount_point(folder)) return {};
  if (!was_mounted) {
    PROA_TRY(files.open(note, OpenMode::create));
    return files.sync_directory(directory);
  }
  PROA_TRY(const bool there, files.exists(folder));
  if (there) {
    PROA_TRY(const auto entries, files.list(folder));
    if (!entries.empty()) return files.remove(note);  // an operator has copied the files here
  }
  return refused(Errc::invalid_config,
                 folder + " had a disk of its own, which is not mounted; mount it. If that disk " +
                     "is lost for good, mount an empty one or remove the file " + note);
}

Failure in_use(const std::string& directory, Error why) {
  if (why.code != Errc::busy) return fail(std::move(why));
  return refused(Errc::busy, "the data directory " + directory +
                                 " is in use by another process: " + why.detail);
}

/// Whether HardState::repair_floor is set.
Result<bool> is_under_repair(const std::shared_ptr<FileSystem>& files, const std::string& path) {
  PROA_TRY(const bool there, files->exists(path));
  if (!there) return false;
  FileStableStore stable{files, path};
  PROA_TRY(stable.open_to_read());
  PROA_TRY(const std::optional<SharedBytes> floor, stable.get("ProaRepairFloor"));
  return floor && !floor->empty();
}

template <class Base, class Store>
/// The store releases its share of the lock when it is destroyed.
std::shared_ptr<Base> locked_store(const std::shared_ptr<FileLock>& lock,
                                   std::unique_ptr<Store> store) {
  return std::shared_ptr<Base>(store.release(), [lock](Store* done) { delete done; });
}

}  // namespace

Result<Storage> open_storage(const std::shared_ptr<FileSystem>& files, const std::string& directory,
                             StorageOptions options) {
  PROA_TRY(refuse_other_files(*files, directory));
  PROA_TRY(store::make_durable_directory(*files, directory));
  auto locked = lock_and_mark(*files, directory);
  if (!locked) return in_use(directory, std::move(locked).error());
  PROA_TRY(check_mounted(*files, directory, "log"));
  PROA_TRY(check_mounted(*files, directory, "snapshots"));
  options.log.repairs_if_missing = true;

  const std::shared_ptr<FileLock> lock = std::move(*locked);
  return Storage{
      .logs = locked_store<LogStore>(
          lock, std::make_unique<Wal>(files, store::join(directory, "log"), options.log)),
      .stable = locked_store<StableStore>(
          lock, std::make_unique<FileStableStore>(files, store::join(directory, "stable"))),
      .snapshots = locked_store<SnapshotStore>(
          lock,
          std::make_unique<FileSnapshotStore>(files, directory, std::move(options.snapshots))),
      .lock = lock};
}

Result<StoredState> inspect_storage(const std::shared_ptr<FileSystem>& files,
                                    const std::string& directory) {
  PROA_TRY(refuse_other_files(*files, directory));
  for (const char* name : {kLockName, kMarkerName}) {
    if (auto unlocked = files->check_unlocked(store::join(directory, name)); !unlocked)
      return in_use(directory, std::move(unlocked).error());
  }

  StoredState state;
  PROA_TRY(state.is_under_repair, is_under_repair(files, store::join(directory, "stable")));
  PROA_TRY(const bool has_snapshots, files->exists(store::join(directory, "snapshots")));
  if (has_snapshots) {
    const FileSnapshotStore stored{files, directory, {}};
    PROA_TRY(state.unlisted_snapshots, stored.unlisted());
    PROA_TRY(const auto snapshots, stored.list());
    if (!snapshots.empty()) {
      state.last = snapshots.front().last;
      state.members = snapshots.front().configuration.configuration;
    }
  }
  const std::string log_directory = store::join(directory, "log");
  PROA_TRY(const bool has_log, files->exists(log_directory));
  if (!has_log) return state;
  PROA_TRY(const LogSummary summary, store::inspect_wal(*files, log_directory));
  const EntriesSummary& log = summary.log;
  if (!log.entries.empty() && log.term_starts.empty())
    return fail(Errc::corrupt, log_directory + ": its footers name no term" + kDamageAdvice);
  if (is_replaced(log, state.last)) return state;
  const LogIndex covered = state.last.index;  // by the snapshot
  if (!log.entries.empty() && covered < log.entries.last)
    state.last = {.term = log.term_starts.back().term, .index = log.entries.last};
  if (!log.configurations.empty() && covered < log.configurations.back().index)
    state.members = log.configurations.back().configuration;
  return state;
}

}  // namespace proa
