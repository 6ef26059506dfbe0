#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdlib>
#include <memory>
#include <span>
#include <string>

#include "bench/library/bare_write_path/system.hpp"

namespace proa::bench {

/// The log of a server of the bare write path: a file of zeros, so that no sync writes metadata.
/// It is filled in whole blocks; when it is full, writing continues at its beginning.
class LogFile {
 public:
  /// `is_direct`: it is written from huge pages, past the page cache.
  LogFile(const std::string& path, bool is_direct);
  void append_and_sync(std::span<const iovec> pieces);  ///< pwritev, then fdatasync

 private:
  struct Free {
    void operator()(std::byte* memory) const { std::free(memory); }
  };

  Fd fd_;
  std::unique_ptr<std::byte, Free> huge_pages_;  ///< null: writes use the page cache
  std::size_t end_ = 0;
};

}  // namespace proa::bench
