#pragma once

#include <memory>
#include <utility>

#include "kv/store.hpp"
#include "proa/node/raft.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Removes expired keys that no client reads. On the leader, it appends an ExpireCommand when the
/// first deadline of the store has passed by the clock or in the log, and further ones while more
/// keys have expired: each entry removes a limited number. Threads: the loop.
class Expirer : public std::enable_shared_from_this<Expirer> {
 public:
  /// `raft` must outlive this.
  Expirer(std::shared_ptr<Runtime> runtime, Raft& raft, std::shared_ptr<const kv::Store> store)
      : runtime_(std::move(runtime)), raft_(raft), store_(std::move(store)) {}

  /// Called when this server begins or ceases to lead.
  void follow(bool leads);

 private:
  void check_later();
  bool is_due() const;
  void append();
  void halve_entries();
  void adapt_entries(std::uint64_t expiring_before, std::uint64_t expired_before);

  std::shared_ptr<Runtime> runtime_;
  Raft& raft_;
  std::shared_ptr<const kv::Store> store_;
  bool leads_ = false;
  bool is_scheduled_ = false;
  bool is_appending_ = false;
  std::size_t entries_ = 1;  ///< of the next append
};

}  // namespace proa::server
