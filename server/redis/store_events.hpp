#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "kv/events.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// Shares the one listener and the one interest of a Replica among the parts of the server. Both
/// stay when the replica hands over. Threads: the loop.
class StoreEvents {
 public:
  using Listener = Fn<void(const kv::Events&)>;

  void start(Replica& replica) {
    replica.set_listener([weak = std::weak_ptr{listeners_}](const kv::Events& events) {
      const auto listeners = weak.lock();
      if (listeners == nullptr) return;
      for (Listener& listener : *listeners)
        listener(events);
    });
  }

  /// It gets all events, also those that other parts have asked for, and lives as long as this.
  void listen(Listener listener) { listeners_->push_back(std::move(listener)); }

  /// Each member of kv::Interest belongs to one part of the server.
  void want(Replica& replica, bool kv::Interest::* member, bool is_wanted) {
    if (std::exchange(interest_.*member, is_wanted) != is_wanted) replica.set_interest(interest_);
  }

 private:
  std::shared_ptr<std::vector<Listener>> listeners_ = std::make_shared<std::vector<Listener>>();
  kv::Interest interest_ = {};
};

}  // namespace proa::server
