#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "proa/base/bytes.hpp"
#include "proa/runtime/files/huge_pages.hpp"
#include "proa/runtime/os/unique_fd.hpp"

namespace proa::detail {

/// Writes whole blocks with O_DIRECT, past the page cache. A log is rarely read again, so caching
/// it would only cost a copy and push other files out of memory. Threads: one at a time.
class DirectWriter {
 public:
  /// Most file systems accept blocks of this size with O_DIRECT.
  static constexpr std::size_t kBlockBytes = 4096;

  explicit DirectWriter(std::shared_ptr<HugePagePool> pool) : pool_(std::move(pool)) {}

  static bool fits(std::uint64_t offset, std::size_t bytes) {
    return bytes > 0 && offset % kBlockBytes == 0 && bytes % kBlockBytes == 0;
  }

  /// Writes the pieces, `bytes` in total, and returns 0 or the errno. Nothing: O_DIRECT refuses
  /// this file or these blocks, and the caller writes all pieces again in another way.
  std::optional<int> write(const UniqueFd& file, std::uint64_t offset,
                           std::span<const ByteView> pieces, std::size_t bytes);
  void release();  ///< frees memory and descriptor until the next write

 private:
  /// Once a write was larger, the buffer is a huge page: virtual disks take adjacent memory faster
  /// than scattered pages.
  static constexpr std::size_t kScatteredMax = std::size_t{16} << 10;
  struct alignas(kBlockBytes) SmallBuffer {
    std::array<std::byte, kScatteredMax> bytes;
  };

  bool open(const UniqueFd& file);
  int copy_and_write(std::uint64_t offset, std::span<const ByteView> pieces, std::size_t bytes);

  UniqueFd fd_;
  bool impossible_ = false;
  std::unique_ptr<SmallBuffer> small_buffer_;  ///< not on the stack, which may be that of a fiber
  std::shared_ptr<HugePagePool> pool_;
  std::optional<HugePagePool::User> huge_pages_;  ///< of pool_
};

}  // namespace proa::detail
