#include "bench/floor/log_file.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace proa::bench {
namespace {

constexpr std::size_t kBlock = 4096;
constexpr std::size_t kSegment = 64U << 20U;
constexpr std::size_t kHugePage = 2U << 20U;
constexpr std::size_t kZerosAtOnce = 128U << 10U;
constexpr std::size_t kZerosDueMax = 4U << 20U;
constexpr std::size_t kZerosAhead = 192U << 10U;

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

LogFile::LogFile(const std::string& path, Content content)
    : path_(path),
      fd_(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)),
      content_(content) {
  require(fd_.get() >= 0, "create the log file");
  if (content == Content::empty) return;
  if (!reserves()) fill_with_zeros(fd_.get(), content == Content::zeros);
  if (content == Content::zeros) return;
  require(::fcntl(fd_.get(), F_SETFL, O_DIRECT) == 0, "use O_DIRECT");
  huge_pages_.reset(static_cast<std::byte*>(std::aligned_alloc(kHugePage, kSegment)));
  require(huge_pages_ != nullptr, "allocate memory");
  ::madvise(huge_pages_.get(), kSegment, MADV_HUGEPAGE);  // without it only slower
}

LogFile::~LogFile() {
  if (!zeros_thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  changed_.notify_all();
  zeros_thread_.join();
}

void LogFile::append_and_sync(std::span<const iovec> pieces) {
  std::size_t bytes = 0;
  for (const iovec& piece : pieces)
    bytes += piece.iov_len;
  append(pieces, bytes);
  require(::fdatasync(fd_.get()) == 0, "sync");
  ++syncs_;
  if (content_ == Content::prepared) request_zeros(whole_blocks(bytes));
}

/// A write past the page cache has zeros after the pieces.
void LogFile::append(std::span<const iovec> pieces, std::size_t bytes) {
  const std::size_t own = whole_blocks(bytes);
  const bool adds_zeros = content_ == Content::ahead && end_ + own > written_end_;
  const std::size_t blocks = own + (adds_zeros ? kZerosAhead : 0);
  const bool grows = content_ == Content::empty || reserves();
  if (!grows && end_ + blocks > kSegment) end_ = 0;
  if (reserves() && end_ + blocks > reserved_) {
    reserved_ += kSegment;
    require(::fallocate(fd_.get(), 0, 0, static_cast<off_t>(reserved_)) == 0, "reserve space");
  }
  const iovec aligned = {huge_pages_.get(), blocks};
  if (huge_pages_ != nullptr) {
    if (blocks > kSegment) die("a write is larger than a segment: use fewer commands or bytes");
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
  written_end_ = std::max(written_end_, end_ + blocks);
  end_ += content_ == Content::empty ? bytes : own;
}

/// The thread starts only now, after the leader has forked its followers.
void LogFile::request_zeros(std::size_t bytes) {
  if (!zeros_thread_.joinable()) zeros_thread_ = std::thread([this] { write_zeros(); });
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return zeros_due_ < kZerosDueMax; });
  zeros_due_ += bytes;
  if (zeros_due_ < kZerosAtOnce) return;
  lock.unlock();
  changed_.notify_all();
}

void LogFile::write_zeros() {
  LogFile next(path_ + ".next", Content::reserved);
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return ends_ || zeros_due_ >= kZerosAtOnce; });
    if (ends_) return;
    const std::size_t bytes = std::exchange(zeros_due_, 0);
    lock.unlock();
    changed_.notify_all();
    next.append({}, bytes);
  }
}

}  // namespace proa::bench
