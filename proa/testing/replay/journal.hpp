#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/time.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/model/messages.hpp"
#include "proa/testing/sim/scheduler.hpp"

namespace proa::testing {

enum class Happening : std::uint8_t {
  sends,      ///< a request to a peer
  hears,      ///< a request from a peer
  answers,    ///< the request of a peer
  is_told,    ///< the reply of a peer, or an error in its place
  starts,     ///< its process
  crashes,    ///< its process
  follows,    ///< becomes follower
  campaigns,  ///< becomes candidate
  leads,      ///< becomes leader
  persists,   ///< entries, term and vote, or a snapshot
  commits,    ///< advances its commit index
  applies,    ///< entries or a snapshot to its state machine
  fault,      ///< the simulation injects one
  user,       ///< a client or an operator sends a request or gets an answer
  violation,  ///< a rule is broken
};

enum class ServerState : std::uint8_t { down, follower, candidate, leader };

inline constexpr std::size_t kNoServer = SIZE_MAX;

/// A line of a journal. Servers are numbers from 0.
struct JournalEvent {
  Instant at = {};
  Happening what = Happening::fault;
  std::size_t server = kNoServer;
  std::size_t peer = kNoServer;  ///< of a message
  std::string text = {};
};

/// The state of the server after the event, if the event changes it.
std::optional<ServerState> state_after(const JournalEvent& event);

/// Records the events of a simulation for people: messages, changes of role, faults and violations.
/// It does not influence the simulation. Threads: one.
class Journal {
 public:
  explicit Journal(std::size_t kept_max) : kept_max_(kept_max) {}

  /// Called with each event.
  void on_event(std::function<void(const JournalEvent&)> hook) { on_event_ = std::move(hook); }
  void watch(const Scheduler* clock) { clock_ = clock; }
  const std::deque<JournalEvent>& newest() const { return kept_; }
  /// The state of each server before the oldest of them.
  const std::vector<ServerState>& states_before() const { return states_before_; }

  void add(Happening what, std::size_t server, std::string text) {
    add_message(what, server, kNoServer, std::move(text));
  }
  void add_message(Happening what, std::size_t server, std::size_t peer, std::string text);
  /// Ignores all later events: they belong to the destruction of the simulation.
  void close() { closed_ = true; }
  /// Records a change of role, term or commit index since the last call.
  void set_state(std::size_t server, ServerState state, Term term, LogIndex commit);
  void ended(std::size_t server, const char* how);

 private:
  void forget_oldest();
  struct State {
    ServerState state = ServerState::follower;
    Term term = {};
    LogIndex commit = {};
  };

  std::size_t kept_max_;
  std::function<void(const JournalEvent&)> on_event_;
  const Scheduler* clock_ = nullptr;
  bool closed_ = false;
  std::deque<JournalEvent> kept_;
  std::vector<State> states_;  ///< by server
  std::vector<ServerState> states_before_;
};

/// `  12.034551  s1 -> s2  append term 3 after 3/16: 17..19, commit 16`
std::string to_string(const JournalEvent& event);

std::string describe(const Request& request);
std::string describe(const InstallSnapshotRequest& request);
std::string describe(const Result<Reply>& reply);
std::string describe(const LogBatch& batch);
std::string describe(const HardState& state);

std::string seconds_text(Instant at);  ///< "1.250000"

}  // namespace proa::testing
