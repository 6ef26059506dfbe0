#pragma once

#include <sys/uio.h>

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <thread>

#include "bench/floor/system.hpp"

namespace proa::bench {

/// The log of a server of the bare write path. A file of zeros is filled in whole blocks; when it
/// is full, writing continues at its beginning.
class LogFile {
 public:
  /// The last four are written from huge pages, past the page cache.
  enum class Content {
    zeros,
    empty,
    recycled,  ///< written before
    prepared,  ///< the same, while a thread writes as many zeros to the next segment
    reserved,  ///< never written before
    ahead,     ///< the same, with zeros after a write that reaches such blocks
  };
  LogFile(const std::string& path, Content content);
  ~LogFile();
  void append_and_sync(std::span<const iovec> pieces);  ///< pwritev, then fdatasync
  std::int64_t syncs() const { return syncs_; }

 private:
  struct Free {
    void operator()(std::byte* memory) const { std::free(memory); }
  };

  bool reserves() const { return content_ == Content::reserved || content_ == Content::ahead; }
  void append(std::span<const iovec> pieces, std::size_t bytes);
  void request_zeros(std::size_t bytes);
  void write_zeros();

  std::string path_;
  Fd fd_;
  Content content_;
  std::unique_ptr<std::byte, Free> huge_pages_;  ///< null: writes use the page cache
  std::size_t reserved_ = 0;
  std::size_t end_ = 0;
  std::size_t written_end_ = 0;  ///< with the zeros ahead
  std::int64_t syncs_ = 0;
  std::thread zeros_thread_;
  std::condition_variable changed_;
  std::mutex mutex_;  ///< guards all below
  std::size_t zeros_due_ = 0;
  bool ends_ = false;
};

}  // namespace proa::bench
