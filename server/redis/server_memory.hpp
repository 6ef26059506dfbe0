#pragma once

#include <chrono>
#include <cstdint>

#include "proa/base/time.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// The memory of a server's data and clients, and its limit. Threads: the loop.
class ServerMemory {
 public:
  explicit ServerMemory(std::uint64_t option_max) : option_max_(option_max), max_(option_max) {}

  /// Asks the replica at most once in kCheckPause. The other functions tell what it has found.
  void check(const Replica& replica, Instant now) {
    if (now < next_check_) return;
    next_check_ = now + kCheckPause;
    refresh(replica);
  }
  void refresh(const Replica& replica) {
    const auto settings = replica.settings();
    max_ = replica.memory_limit();
    if (max_ == 0) max_ = settings->memory_max.value_or(option_max_);
    evicts_ = settings->policy != kv::EvictionPolicy::noeviction;
    leads_ = max_ > 0 && replica.leads();
    replica_bytes_ = replica.stored_bytes() + replica.forwarded_bytes();
  }
  /// After a write, which may have freed memory or changed the limit.
  void check_again_if_full() {
    if (!has_room_for(0)) next_check_ = {};
  }
  void replace_client_bytes(std::uint64_t before, std::uint64_t now) {
    client_bytes_ = client_bytes_ - before + now;
  }

  std::uint64_t max() const { return max_; }  ///< 0: no limit
  /// Keys and values, commands under way and replies that are not sent.
  std::uint64_t used() const { return replica_bytes_ + client_bytes_; }
  std::uint64_t client_bytes() const { return client_bytes_; }
  /// Data that the leader would evict leaves room.
  bool has_room_for(std::uint64_t bytes) const {
    return max_ == 0 || (evicts_ ? client_bytes_ : used()) + bytes <= max_;
  }
  bool is_filled_by_clients() const { return max_ > 0 && client_bytes_ > max_; }
  /// Commands that add data are refused. The data of a follower may be outdated, so it limits only
  /// its clients, and the leader decides on their writes.
  bool is_exhausted() const { return leads_ ? !has_room_for(0) : is_filled_by_clients(); }

 private:
  static constexpr Duration kCheckPause = std::chrono::milliseconds{1};

  std::uint64_t option_max_;
  std::uint64_t max_;
  std::uint64_t replica_bytes_ = 0;
  std::uint64_t client_bytes_ = 0;
  Instant next_check_ = {};
  bool leads_ = false;
  bool evicts_ = false;
};

}  // namespace proa::server
