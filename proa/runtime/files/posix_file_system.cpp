#include "proa/runtime/posix_file_system.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <charconv>
#include <tuple>
#include <utility>

#include "proa/runtime/files/huge_pages.hpp"
#include "proa/runtime/files/posix_file.hpp"
#include "proa/runtime/os/system_error.hpp"

namespace proa {
namespace {

using detail::file_failure;
using detail::UniqueFd;

constexpr mode_t kFileMode = 0600;
constexpr mode_t kDirectoryMode = 0700;
constexpr std::size_t kBlockBytesMin = 4096;
// A device that reports more means the stripe of a RAID, not the unit of a torn write.
constexpr std::size_t kBlockBytesMax = 65536;

UniqueFd open_fd(const std::string& path, int flags) {
  int fd = -1;
  do {
    fd = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
  } while (fd < 0 && errno == EINTR);
  return UniqueFd{fd};
}

int flags_of(OpenMode mode) {
  switch (mode) {
    case OpenMode::read:
      return O_RDONLY;
    case OpenMode::write:
      return O_RDWR;
    case OpenMode::create:
      return O_RDWR | O_CREAT;
    case OpenMode::create_new:
      return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

std::string_view verb_of(OpenMode mode) {
  return mode == OpenMode::read || mode == OpenMode::write ? "open" : "create";
}

/// "." for a plain name, "/" for a name in the root.
std::string parent_of(const std::string& path) {
  const std::size_t end = path.find_last_not_of('/');
  const std::size_t slash = end == std::string::npos ? end : path.find_last_of('/', end);
  if (slash == std::string::npos) return ".";
  const std::size_t last = path.find_last_not_of('/', slash);
  return last == std::string::npos ? "/" : path.substr(0, last + 1);
}

bool is_directory(const std::string& path) {
  struct stat facts = {};
  return ::stat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode);
}

/// Some file systems do not report the type of an entry, and a link may point to a directory.
bool is_directory(const std::string& parent, const dirent& entry) {
  if (entry.d_type != DT_UNKNOWN && entry.d_type != DT_LNK) return entry.d_type == DT_DIR;
  std::string path = parent;
  return is_directory(path.append("/").append(entry.d_name));
}

struct CloseDirectory {
  void operator()(DIR* directory) const { ::closedir(directory); }
};

/// Holds the flock until it is closed. The file is never removed, or two processes could each lock
/// a file of the same name.
class PosixFileLock : public FileLock {
 public:
  explicit PosixFileLock(UniqueFd fd) : fd_(std::move(fd)) {}

 private:
  UniqueFd fd_;
};

/// The host name and the namespace of process ids. Process ids of another container mean nothing
/// here, and often both servers have the id 1.
std::string own_place() {
  std::array<char, 256> host = {};
  std::array<char, 64> ids = {};
  if (::gethostname(host.data(), host.size() - 1) != 0) host = {};
  if (::readlink("/proc/self/ns/pid", ids.data(), ids.size() - 1) < 0) ids = {};
  return std::string{host.data()} + " " + ids.data();
}

/// The process that holds a lock. It writes its id and own_place() into the file after it locked
/// it, so they may be missing.
std::string holder_of(const UniqueFd& fd) {
  std::array<char, 512> buffer = {};
  const ssize_t size = ::pread(fd.get(), buffer.data(), buffer.size(), 0);
  if (size <= 0) return "another process";
  const std::string_view text{buffer.data(), static_cast<std::size_t>(size)};
  pid_t pid = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), pid);
  if (parsed.ec != std::errc{} || pid <= 0) return "another process";
  std::string process = "process " + std::to_string(pid);
  std::string_view place = text.substr(std::min(text.find('\n'), text.size() - 1) + 1);
  place = place.substr(0, place.find('\n'));
  if (!place.empty() && place != own_place()) {
    return process + " of " + std::string{place.substr(0, place.find(' '))} +
           ", another container or machine";
  }
  if (pid != ::getpid()) return process;
  if (place.empty()) return "another process";
  return "this process (pid " + std::to_string(pid) + ") already";
}

Failure locked(const std::string& path, const UniqueFd& fd) {
  return fail(Errc::busy,
              path + " is locked by " + holder_of(fd) +
                  "; stop it, or give this server another directory. Do not remove the file");
}

Result<void> take_lock(const UniqueFd& fd, const std::string& path, int kind) {
  while (::flock(fd.get(), kind | LOCK_NB) != 0) {
    const int why = errno;
    if (why == EINTR) continue;
    if (why != EWOULDBLOCK) return file_failure("lock", path, why);
    return locked(path, fd);
  }
  return {};
}

Result<std::size_t> number_in(const std::string& path) {
  const UniqueFd fd = open_fd(path, O_RDONLY);
  if (!fd.valid()) return file_failure("open", path, errno);
  std::array<char, 32> text = {};
  const ssize_t size = ::read(fd.get(), text.data(), text.size());
  if (size <= 0) return file_failure("read", path, EIO);
  std::size_t value = 0;
  if (std::from_chars(text.data(), text.data() + size, value).ec != std::errc{}) {
    return file_failure("read", path, EINVAL);
  }
  return value;
}

/// The bytes that the block device of a path writes atomically, or 0 if unknown. For a partition
/// the directory `queue` belongs to the device above it.
std::size_t physical_block_bytes(const std::string& path) {
  struct stat facts = {};
  if (::stat(path.c_str(), &facts) != 0) return 0;
  const std::string device = "/sys/dev/block/" + std::to_string(major(facts.st_dev)) + ":" +
                             std::to_string(minor(facts.st_dev));
  for (const char* queue : {"/queue/", "/../queue/"}) {
    const auto bytes = number_in(device + queue + "physical_block_size");
    if (bytes) return *bytes;
  }
  return 0;
}

}  // namespace

Result<std::unique_ptr<File>> PosixFileSystem::open(const std::string& path, OpenMode mode) {
  UniqueFd fd = open_fd(path, flags_of(mode));
  if (!fd.valid()) return file_failure(verb_of(mode), path, errno);
  auto huge_pages = huge_pages_.with([](auto& pool) {
    if (pool == nullptr) pool = std::make_shared<detail::HugePagePool>();
    return pool;
  });
  return std::make_unique<detail::PosixFile>(std::move(fd), path, std::move(huge_pages));
}

Result<bool> PosixFileSystem::exists(const std::string& path) {
  struct stat facts = {};
  if (::lstat(path.c_str(), &facts) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return file_failure("look for", path, errno);
}

Result<void> PosixFileSystem::create_directories(const std::string& path) {
  if (is_directory(path)) return {};
  const std::string parent = parent_of(path);
  if (parent != path && !is_directory(parent)) PROA_TRY(create_directories(parent));
  if (::mkdir(path.c_str(), kDirectoryMode) != 0) {
    const int why = errno;
    if (why == EEXIST && is_directory(path)) return {};  // another process created it
    return file_failure("create directory", path, why);
  }
  return sync_directory(parent);
}

Result<std::vector<DirectoryEntry>> PosixFileSystem::list(const std::string& path) {
  const std::unique_ptr<DIR, CloseDirectory> directory(::opendir(path.c_str()));
  if (directory == nullptr) return file_failure("list", path, errno);
  std::vector<DirectoryEntry> entries;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(directory.get());
    if (entry == nullptr && errno != 0) return file_failure("list", path, errno);
    if (entry == nullptr) break;
    const std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    entries.push_back({.name = name, .is_directory = is_directory(path, *entry)});
  }
  std::sort(entries.begin(), entries.end(),
            [](const DirectoryEntry& a, const DirectoryEntry& b) { return a.name < b.name; });
  return entries;
}

Result<void> PosixFileSystem::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) {
    return file_failure("rename", from + " to " + to, errno);
  }
  return {};
}

Result<void> PosixFileSystem::remove(const std::string& path) {
  const bool removed =
      ::unlink(path.c_str()) == 0 ||
      ((errno == EISDIR || errno == EPERM) && is_directory(path) && ::rmdir(path.c_str()) == 0);
  if (!removed) return file_failure("remove", path, errno);
  return {};
}

Result<void> PosixFileSystem::sync_directory(const std::string& path) {
  const UniqueFd fd = open_fd(path, O_RDONLY | O_DIRECTORY);
  const int why = errno;
  // Without permission to write there this user has created no name that could be lost.
  if (!fd.valid() && why == EACCES && ::eaccess(path.c_str(), W_OK) != 0) return {};
  if (!fd.valid()) return file_failure("open directory", path, why);
  while (::fsync(fd.get()) != 0) {
    if (errno == EINVAL) return {};  // a file system without this call, such as squashfs
    if (errno != EINTR) return file_failure("sync directory", path, errno);
  }
  return {};
}

Result<std::unique_ptr<FileLock>> PosixFileSystem::lock(const std::string& path) {
  UniqueFd fd = open_fd(path, O_RDWR | O_CREAT);
  if (!fd.valid()) return file_failure("create", path, errno);
  PROA_TRY(take_lock(fd, path, LOCK_EX));
  const std::string holder = std::to_string(::getpid()) + "\n" + own_place() + "\n";
  const bool failed =
      ::ftruncate(fd.get(), 0) != 0 || ::pwrite(fd.get(), holder.data(), holder.size(), 0) < 0;
  // Only a message needs the holder, and a server must start on a full disk.
  if (failed && errno != ENOSPC && errno != EDQUOT && errno != EINTR)
    return file_failure("write", path, errno);
  return std::make_unique<PosixFileLock>(std::move(fd));
}

Result<std::unique_ptr<FileLock>> PosixFileSystem::lock_existing(const std::string& path) {
  UniqueFd fd = open_fd(path, O_RDONLY);
  if (!fd.valid()) return file_failure("open", path, errno);
  Result<void> taken = take_lock(fd, path, LOCK_EX);
  if (taken) return std::make_unique<PosixFileLock>(std::move(fd));
  if (taken.error().code == Errc::busy) return fail(std::move(taken).error());
  return std::unique_ptr<FileLock>{};  // NFS locks only files that are open for writing
}

Result<void> PosixFileSystem::check_unlocked(const std::string& path) {
  const UniqueFd fd = open_fd(path, O_RDONLY);
  if (!fd.valid() && errno == ENOENT) return {};
  if (!fd.valid()) return file_failure("open", path, errno);
  return take_lock(fd, path, LOCK_SH);
}

void PosixFileSystem::overwrite_in_place(const std::string& directory) {
  struct statfs facts = {};
  if (::statfs(directory.c_str(), &facts) != 0 || facts.f_type != BTRFS_SUPER_MAGIC) return;
  const UniqueFd fd = open_fd(directory, O_RDONLY | O_DIRECTORY);
  int flags = 0;
  if (!fd.valid() || ::ioctl(fd.get(), FS_IOC_GETFLAGS, &flags) != 0) return;
  flags |= FS_NOCOW_FL;  // new files in the directory inherit it
  std::ignore = ::ioctl(fd.get(), FS_IOC_SETFLAGS, &flags);
}

std::uint64_t PosixFileSystem::capacity(const std::string& path) {
  struct statvfs facts = {};
  if (::statvfs(path.c_str(), &facts) != 0) return 0;
  return std::uint64_t{facts.f_blocks} * facts.f_frsize;
}

std::uint64_t PosixFileSystem::free_bytes(const std::string& path) {
  struct statvfs facts = {};
  if (::statvfs(path.c_str(), &facts) != 0 || facts.f_blocks == 0) return UINT64_MAX;  // unknown
  return std::uint64_t{facts.f_bavail} * facts.f_frsize;
}

bool PosixFileSystem::is_link(const std::string& path) {
  struct stat facts = {};
  return ::lstat(path.c_str(), &facts) == 0 && S_ISLNK(facts.st_mode);
}

/// Before Linux 5.8 only the device shows it, so a bind mount of the same disk is missed.
bool PosixFileSystem::is_mount_point(const std::string& path) {
  struct statx own = {};
  struct statx parent = {};
  if (::statx(AT_FDCWD, path.c_str(), 0, 0, &own) != 0) return false;
  if ((own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) return true;
  return ::statx(AT_FDCWD, (path + "/..").c_str(), 0, 0, &parent) == 0 &&
         (own.stx_dev_major != parent.stx_dev_major || own.stx_dev_minor != parent.stx_dev_minor);
}

std::size_t PosixFileSystem::block_bytes(const std::string& path) {
  // st_blksize is the preferred size of reads, on some file systems a whole record.
  const std::size_t device = physical_block_bytes(path);
  if (!std::has_single_bit(device)) return kBlockBytesMin;
  return std::clamp(device, kBlockBytesMin, kBlockBytesMax);
}

}  // namespace proa
