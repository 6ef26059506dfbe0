#include "proa/runtime/files/posix_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "proa/runtime/os/gather.hpp"
#include "proa/runtime/os/system_error.hpp"

namespace proa::detail {
namespace {

constexpr off_t kFreeStepBytes = off_t{1} << 20;

/// Linux grants a write lease only if no process has opened the file besides `fd`. An open during
/// the lease sends a signal: SIGIO would end this process, SIGURG does not.
bool is_only_descriptor(const UniqueFd& fd) {
  return ::fcntl(fd.get(), F_SETSIG, SIGURG) == 0 && ::fcntl(fd.get(), F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(fd.get(), F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

Result<std::size_t> PosixFile::read_at(std::uint64_t offset, std::span<std::byte> buffer) const {
  std::size_t done = 0;
  while (done < buffer.size()) {
    const ssize_t got = ::pread(fd_.get(), buffer.data() + done, buffer.size() - done,
                                static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return file_failure("read", path_, errno);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

Result<void> PosixFile::write_at(std::uint64_t offset, std::span<const ByteView> pieces) {
  std::size_t bytes = 0;
  for (const ByteView piece : pieces)
    bytes += piece.size();
  if (!DirectWriter::fits(offset, bytes)) return write_through_cache(offset, pieces);
  const std::optional<int> failed = direct_.write(fd_, offset, pieces, bytes);
  if (!failed) return write_through_cache(offset, pieces);
  if (*failed != 0) return file_failure("write", path_, *failed);
  return {};
}

Result<void> PosixFile::write_through_cache(std::uint64_t offset,
                                            std::span<const ByteView> pieces) {
  direct_.release();  // a log keeps full segments open; the footer is their last write
  Gather gather(pieces);
  for (auto vectors = gather.next_call(); !vectors.empty(); vectors = gather.next_call()) {
    const ssize_t wrote = ::pwritev(fd_.get(), vectors.data(), static_cast<int>(vectors.size()),
                                    static_cast<off_t>(offset));
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return file_failure("write", path_, errno);
    if (wrote == 0) return file_failure("write", path_, EIO);  // no progress: would never end
    offset += static_cast<std::uint64_t>(wrote);
    gather.written(static_cast<std::size_t>(wrote));
  }
  return {};
}

/// O_DSYNC, and linked writes and syncs of io_uring, are no faster than a write and this call.
Result<void> PosixFile::sync() {
  // After an interrupt the pages are still dirty and no error was reported, so a retry is safe.
  while (::fdatasync(fd_.get()) != 0) {
    if (errno != EINTR) return file_failure("sync", path_, errno);
  }
  return {};
}

Result<void> PosixFile::truncate(std::uint64_t size) {
  while (::ftruncate(fd_.get(), static_cast<off_t>(size)) != 0) {
    if (errno != EINTR) return file_failure("set the size of", path_, errno);
  }
  return {};
}

/// Not posix_fallocate: where the file system cannot reserve, that one writes every block itself.
Result<bool> PosixFile::reserve(std::uint64_t size) {
  while (::fallocate(fd_.get(), 0, 0, static_cast<off_t>(size)) != 0) {
    // A container may forbid the call with EPERM.
    if (errno == EOPNOTSUPP || errno == ENOSYS || errno == EINVAL || errno == EPERM) return false;
    if (errno != EINTR) return file_failure("reserve space for", path_, errno);
  }
  return true;
}

Result<std::uint64_t> PosixFile::size() const {
  struct stat facts = {};
  if (::fstat(fd_.get(), &facts) != 0) return file_failure("read the size of", path_, errno);
  return static_cast<std::uint64_t>(facts.st_size);
}

/// Asks for no times: after that Linux gives the next write a new one, and writes the inode.
std::optional<bool> PosixFile::is_at_path() const {
  struct statx open = {};
  struct statx named = {};
  if (::statx(fd_.get(), "", AT_EMPTY_PATH, STATX_INO, &open) != 0) return std::nullopt;
  if (::statx(AT_FDCWD, path_.c_str(), 0, STATX_INO, &named) == 0) {
    return named.stx_dev_major == open.stx_dev_major && named.stx_dev_minor == open.stx_dev_minor &&
           named.stx_ino == open.stx_ino;
  }
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return std::nullopt;
}

void PosixFile::free_if_removed() {
  direct_.release();
  struct stat facts = {};
  if (::fstat(fd_.get(), &facts) != 0 || facts.st_nlink > 0 || !is_only_descriptor(fd_)) return;
  for (off_t steps = (facts.st_size - 1) / kFreeStepBytes; steps > 0; --steps) {
    if (!truncate(static_cast<std::uint64_t>(steps * kFreeStepBytes))) return;
  }
}

void PosixFile::drop_from_cache(std::uint64_t offset, std::uint64_t bytes) const {
  if (bytes == 0) return;  // would mean the rest of the file
  (void)::posix_fadvise(fd_.get(), static_cast<off_t>(offset), static_cast<off_t>(bytes),
                        POSIX_FADV_DONTNEED);  // only advice
}

}  // namespace proa::detail
