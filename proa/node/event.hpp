#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "proa/base/error.hpp"
#include "proa/base/fn.hpp"
#include "proa/model/configuration.hpp"
#include "proa/model/protocol_events.hpp"
#include "proa/node/status.hpp"

namespace proa {

struct RoleChanged {
  Role role = {};
  Term term = {};
  friend bool operator==(const RoleChanged&, const RoleChanged&) = default;
};

/// Also comes if the same server leads in a new term.
struct LeaderChanged {
  std::optional<Server> leader = {};  ///< nothing: this server knows no leader
  Term term = {};
  friend bool operator==(const LeaderChanged&, const LeaderChanged&) = default;
};

/// The latest configuration, committed or not.
struct ConfigurationChanged {
  ConfigurationAt configuration = {};
  friend bool operator==(const ConfigurationChanged&, const ConfigurationChanged&) = default;
};

/// A follower has lost entries that it had acknowledged. The leader sends them again.
struct PeerLostLog {
  ServerId peer = {};
  std::string detail = {};
  friend bool operator==(const PeerLostLog&, const PeerLostLog&) = default;
};

/// Another server sent an invalid message, which was refused.
struct PeerMisbehaved {
  ServerId peer = {};
  std::string detail = {};
  friend bool operator==(const PeerMisbehaved&, const PeerMisbehaved&) = default;
};

/// The node has stopped by itself.
struct NodeDied {
  Error why = {};
  friend bool operator==(const NodeDied&, const NodeDied&) = default;
};

/// Comes once a second while work lasts longer than a second, and when it has ended.
struct LongWorkChanged {
  std::optional<WorkProgress> work = {};  ///< nothing: it has ended
  friend bool operator==(const LongWorkChanged&, const LongWorkChanged&) = default;
};

/// Every kind of event. Later versions add kinds, so a visitor needs a general case.
using AnyEvent = std::variant<RoleChanged, LeaderChanged, ConfigurationChanged, PeerLostLog,
                              PeerMisbehaved, NodeDied, HeartbeatFailed, HeartbeatResumed,
                              VoteRequested, ElectionStarted, SteppedDown, LongWorkChanged>;

class Publisher;

/// Ends the calls of an observer when it is destroyed. It does not wait: on another thread than the
/// loop, one call may still run or begin. So let the observer share what it uses, or destroy the
/// Raft first. Threads: any.
class Subscription {
 public:
  Subscription() = default;
  Subscription(std::weak_ptr<Publisher> publisher, std::uint64_t number)
      : publisher_(std::move(publisher)), number_(number) {}
  Subscription(Subscription&& other) noexcept = default;
  Subscription& operator=(Subscription&& other) noexcept;
  ~Subscription() { end(); }

 private:
  void end();

  std::weak_ptr<Publisher> publisher_;
  std::uint64_t number_ = 0;
};

}  // namespace proa
