#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "kv/events.hpp"
#include "server/replica/raft_view.hpp"

namespace proa::server {

/// Tells the store which events the clients of this server need, and on a leader also those of the
/// followers. After such an event the leader announces its commit to these followers at once. Other
/// entries cost no message. Threads: the loop.
class Interests {
 public:
  /// A follower repeats its interest after this time. The leader keeps it three times as long.
  static constexpr Duration kRenewal = std::chrono::seconds{1};

  explicit Interests(std::shared_ptr<const RaftView> view) : view_(std::move(view)) {}

  kv::Interest own() const { return own_; }
  void set_own(kv::Interest interest);
  void set_of_follower(const ServerId& follower, kv::Interest interest);
  void announce(const kv::Events& events);

 private:
  struct OfFollower {
    kv::Interest interest = {};
    Instant until = {};
  };
  void tell_store();

  std::shared_ptr<const RaftView> view_;
  kv::Interest own_ = {};
  std::map<ServerId, OfFollower> followers_ = {};  ///< only members
  unsigned told_ = 0;                              ///< see bits_of
};

}  // namespace proa::server
