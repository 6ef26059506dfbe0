#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "kv/memory_need.hpp"
#include "kv/store.hpp"
#include "proa/base/result.hpp"

namespace proa::server {

constexpr const char* kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

/// What the copies of requests under way need beyond the requests: the entry, the call to the
/// leader, the block of the log. The default limit leaves room for those of the first MiB.
constexpr std::uint64_t copies_of_requests(std::uint64_t bytes) {
  constexpr std::uint64_t kFreeBytes = std::uint64_t{1} << 20;
  return bytes > kFreeBytes ? 2 * (bytes - kFreeBytes) : 0;
}

struct MemoryLimits {
  std::uint64_t data = 0;               ///< beyond it, commands that add data are refused; 0: none
  std::uint64_t capacity = UINT64_MAX;  ///< more data would get the process killed
};

/// Counts what a command will need from before it is appended until it is applied. The leader sees
/// the commands of all servers, so its budget keeps the limit for all. Threads: the loop.
class MemoryBudget {
 public:
  struct Share {
    std::uint64_t bytes = 0;
  };
  /// What the store tells about the data of the cluster.
  enum class View : std::uint8_t {
    complete,
    of_new_leader,  ///< entries of earlier leaders are not applied, so it accepts only a little
    of_follower     ///< it may be outdated, so only the commands under way count
  };

  MemoryBudget(std::shared_ptr<const kv::Store> store, MemoryLimits limits)
      : store_(std::move(store)), limits_(limits) {}

  /// Nothing: the reply is kOutOfMemory. Errors: busy, see View::of_new_leader.
  Result<std::optional<Share>> take(const kv::Command& command, std::size_t encoded_bytes);
  Result<std::optional<Share>> take(const kv::MemoryNeed& need, std::size_t encoded_bytes);
  void give_back(Share share);  ///< when its command is applied or has failed
  void set_view(View view) { view_ = view; }

  /// The leader holds the present data, the bytes of a backup and its keys at the same time.
  std::uint64_t backup_bytes_max() const;

 private:
  std::shared_ptr<const kv::Store> store_;
  MemoryLimits limits_;
  std::uint64_t open_bytes_ = 0;
  std::size_t open_value_bytes_ = 0;  ///< no open command makes a larger value
  View view_ = View::complete;
};

}  // namespace proa::server
