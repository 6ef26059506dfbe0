#include "bench/library/bare_write_path/log_file.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

namespace proa::bench {
namespace {

constexpr std::size_t kBlock = 4096;
constexpr std::size_t kSegment = 64U << 20U;
constexpr std::size_t kHugePage = 2U << 20U;

/// Without `keeps_cache` each piece leaves the page cache at once: the disk of a virtual machine
/// may stall after much memory is freed.
void fill_with_zeros(int fd, bool keeps_cache) {
  const std::vector<std::byte> zeros(1U << 20U);
  for (std::size_t at = 0; at < kSegment; at += zeros.size()) {
    const ssize_t wrote = ::pwrite(fd, zeros.data(), zeros.size(), static_cast<off_t>(at));
    require(wrote == static_cast<ssize_t>(zeros.size()), "write zeros");
    if (keeps_cache) continue;
    require(::fdatasync(fd) == 0, "sync the zeros");
    require(::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0, "empty the page cache");
  }
  require(::fsync(fd) == 0, "sync the zeros");
}

std::size_t whole_blocks(std::size_t bytes) { return (bytes + kBlock - 1) / kBlock * kBlock; }

}  // namespace

LogFile::LogFile(const std::string& path, bool is_direct)
    : fd_(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)) {
  require(fd_.get() >= 0, "create the log file");
  fill_with_zeros(fd_.get(), !is_direct);
  if (!is_direct) return;
  require(::fcntl(fd_.get(), F_SETFL, O_DIRECT) == 0, "use O_DIRECT");
  huge_pages_.reset(static_cast<std::byte*>(std::aligned_alloc(kHugePage, kSegment)));
  require(huge_pages_ != nullptr, "allocate memory");
  ::madvise(huge_pages_.get(), kSegment, MADV_HUGEPAGE);  // without it only slower
}

void LogFile::append_and_sync(std::span<const iovec> pieces) {
  std::size_t bytes = 0;
  for (const iovec& piece : pieces)
    bytes += piece.iov_len;
  const std::size_t blocks = whole_blocks(bytes);
  if (blocks > kSegment) die("a write is larger than the log file: use fewer clients");
  if (end_ + blocks > kSegment) end_ = 0;
  const iovec aligned = {huge_pages_.get(), blocks};
  if (huge_pages_ != nullptr) {
    std::byte* at = huge_pages_.get();
    for (const iovec& piece : pieces)
      at = std::copy_n(static_cast<const std::byte*>(piece.iov_base), piece.iov_len, at);
    std::fill(at, huge_pages_.get() + blocks, std::byte{});
    pieces = {&aligned, 1};
    bytes = blocks;
  }
  const ssize_t wrote = ::pwritev(fd_.get(), pieces.data(), static_cast<int>(pieces.size()),
                                  static_cast<off_t>(end_));
  require(wrote == static_cast<ssize_t>(bytes), "write");
  require(::fdatasync(fd_.get()) == 0, "sync");
  end_ += blocks;
}

}  // namespace proa::bench
