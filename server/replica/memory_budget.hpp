#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "kv/batch.hpp"
#include "kv/memory_need.hpp"
#include "kv/store.hpp"
#include "proa/base/result.hpp"

namespace proa::server {

constexpr const char* kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";
/// A follower sends its write again after a refusal with this text, so it must not change.
constexpr std::string_view kMemoryIsUnsettled =
    "the data is near its limit, and earlier writes or evictions are still under way";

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
/// the commands of all servers, so its budget keeps the limit for all. The need of a script is not
/// known before it runs, so the store gets bounds for it. Threads: the loop.
class MemoryBudget {
 public:
  struct Share {
    std::uint64_t bytes = 0;
    bool has_script = false;
  };
  /// What the store tells about the data of the cluster.
  enum class View : std::uint8_t {
    complete,
    of_new_leader,  ///< entries of earlier leaders are not applied, so it accepts only a little
    of_follower     ///< it may be outdated, so only the commands under way count
  };

  MemoryBudget(std::shared_ptr<kv::Store> store, MemoryLimits limits)
      : store_(std::move(store)), limits_(limits) {}

  /// Never waits for the store. Errors: those of kv::Batch::decode.
  Result<kv::MemoryNeed> need_of(ByteView batch);
  /// Nothing: the reply is kOutOfMemory. Errors: busy with kMemoryIsUnsettled; the write may fit
  /// once the open ones are applied, or keys are evicted.
  Result<std::optional<Share>> take(const kv::MemoryNeed& need, std::size_t encoded_bytes);
  void give_back(Share share);  ///< when its command is applied or has failed
  void set_view(View view);
  /// `on_change` runs when bytes_to_evict may have grown.
  void set_on_change(Fn<void()> on_change) { on_change_ = std::move(on_change); }

  /// kv::Settings::memory_max within the capacity, or else MemoryLimits::data. 0: none.
  std::uint64_t limit() const;
  std::uint64_t bytes_to_evict() const;  ///< 0 if the policy finds no key
  /// The leader holds the present data, the bytes of a backup and its keys at the same time.
  std::uint64_t backup_bytes_max() const;

 private:
  enum class Verdict : std::uint8_t { fits, later, never };

  Verdict judge(std::uint64_t sure_bytes, Share share) const;
  Verdict judge_script() const;
  void bound_scripts() const;
  std::uint64_t limit_by(const kv::Settings& settings) const;
  std::uint64_t bytes_max() const;
  std::uint64_t peak_bytes_max() const;
  bool can_evict(const kv::Settings& settings) const;

  std::shared_ptr<kv::Store> store_;
  MemoryLimits limits_;
  Fn<void()> on_change_ = {};
  kv::Batch decoded_ = {};  ///< keeps its memory
  std::uint64_t open_bytes_ = 0;
  std::uint64_t open_value_bytes_ = 0;  ///< no open command makes a larger value
  std::size_t open_scripts_ = 0;        ///< batches
  View view_ = View::complete;
};

}  // namespace proa::server
