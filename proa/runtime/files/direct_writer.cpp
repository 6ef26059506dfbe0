#include "proa/runtime/files/direct_writer.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <string>

namespace proa::detail {
namespace {

/// Copies the pieces one after another, a buffer at a time.
class Copier {
 public:
  explicit Copier(std::span<const ByteView> pieces) : rest_(pieces) {}

  ByteView fill(const std::span<std::byte> all) {
    std::span<std::byte> buffer = all;
    while (!buffer.empty()) {
      const ByteView left = rest_.front().subspan(skip_);
      const std::size_t part = std::min(left.size(), buffer.size());
      if (part > 0) std::memcpy(buffer.data(), left.data(), part);
      buffer = buffer.subspan(part);
      skip_ += part;
      if (skip_ < rest_.front().size()) continue;
      rest_ = rest_.subspan(1);
      skip_ = 0;
    }
    return all;
  }

 private:
  std::span<const ByteView> rest_;
  std::size_t skip_ = 0;
};

/// Whether O_DIRECT takes the pieces from where they are.
bool is_aligned(std::span<const ByteView> pieces) {
  return pieces.size() == 1 &&
         std::bit_cast<std::uintptr_t>(pieces.front().data()) % DirectWriter::kBlockBytes == 0;
}

/// Returns 0 or the errno. On a full disk the last block may be written in part; it is written
/// again, since every write must begin at a block.
int write_all(int fd, std::uint64_t offset, std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const ssize_t wrote = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return errno;
    const std::size_t whole =
        static_cast<std::size_t>(wrote) / DirectWriter::kBlockBytes * DirectWriter::kBlockBytes;
    if (whole == 0) return EIO;  // no progress: would never end
    offset += whole;
    bytes = bytes.subspan(whole);
  }
  return 0;
}

}  // namespace

std::optional<int> DirectWriter::write(const UniqueFd& file, std::uint64_t offset,
                                       std::span<const ByteView> pieces, std::size_t bytes) {
  if (!fd_.valid() && !impossible_ && open(file)) {
    // A start has read the whole segment. Each write would have to remove its part from the cache.
    (void)::posix_fadvise(file.get(), static_cast<off_t>(offset), 0, POSIX_FADV_DONTNEED);
  }
  if (impossible_) return std::nullopt;
  const int failed = is_aligned(pieces) ? write_all(fd_.get(), offset, pieces.front())
                                        : copy_and_write(offset, pieces, bytes);
  if (failed != EINVAL) return failed;
  impossible_ = true;
  return std::nullopt;
}

/// Returns 0 or the errno.
int DirectWriter::copy_and_write(std::uint64_t offset, std::span<const ByteView> pieces,
                                 std::size_t bytes) {
  const auto write_through = [&](std::span<std::byte> buffer) {
    Copier copier(pieces);
    for (std::size_t at = 0; at < bytes; at += buffer.size()) {
      const ByteView part = copier.fill(buffer.first(std::min(bytes - at, buffer.size())));
      if (const int failed = write_all(fd_.get(), offset + at, part); failed != 0) return failed;
    }
    return 0;
  };
  if (!huge_pages_ && bytes > kScatteredMax) huge_pages_.emplace(*pool_);
  if (huge_pages_) return huge_pages_->with_page(write_through);
  if (small_buffer_ == nullptr) small_buffer_ = std::make_unique<SmallBuffer>();
  return write_through(small_buffer_->bytes);
}

void DirectWriter::release() {
  fd_ = UniqueFd{};
  small_buffer_.reset();
  huge_pages_.reset();
}

/// Opens the same file again, even if it was renamed.
bool DirectWriter::open(const UniqueFd& file) {
  const std::string same = "/proc/self/fd/" + std::to_string(file.get());
  fd_ = UniqueFd{::open(same.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC)};
  impossible_ = !fd_.valid();
  return fd_.valid();
}

}  // namespace proa::detail
