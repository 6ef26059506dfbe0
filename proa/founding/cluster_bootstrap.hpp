#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/logger.hpp"
#include "proa/founding/listed_server.hpp"
#include "proa/founding/membership.hpp"
#include "proa/port/transport.hpp"

namespace proa::founding {

/// Keeps the progress of a ClusterBootstrap on disk. Each function returns when its change is
/// durable. Blocking. Threads: the loop.
class BootstrapStore {
 public:
  virtual ~BootstrapStore() = default;
  /// A later start passes it as ClusterBootstrapOptions::pending.
  virtual Result<void> persist_pending(const Foundation& foundation) = 0;
  /// Every server has persisted the foundation.
  virtual Result<void> persist_done() = 0;
  /// A later start sets ClusterBootstrapOptions::was_called.
  virtual Result<void> persist_called() = 0;
};

struct ClusterBootstrapOptions {
  ServerId id = {};            ///< of this server: `name`, or `name#incarnation`
  std::string name = {};       ///< of this server in `cluster`
  ServerAddress address = {};  ///< where other servers reach it
  std::vector<ListedServer> cluster = {};
  ClusterId new_cluster = {};  ///< Foundation::cluster, if this server is the first
  std::uint64_t level = 1;     ///< a new cluster begins at the lowest one of its servers
  /// Persisted by an earlier start, but not yet confirmed by every server.
  std::optional<Foundation> pending = {};
  bool was_called = false;  ///< alone in its list, by a cluster; then it founds none
  /// As OpenOptions::joins: it asks no listed server, and follows a leader that takes no calls.
  bool joins = false;
  /// A server that is alone in its list waits so long for a request of a cluster; see alone_wait.
  Duration alone_wait = {};
  /// Asks the cluster of `member` to add this server. Empty: an operator adds it.
  std::function<Result<void>(const ServerAddress& member, CallPeer::Done done)> ask_to_join = {};
  Duration pause = std::chrono::milliseconds{250};  ///< between two rounds of requests
  Duration call_limit = std::chrono::seconds{3};
  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();
};

/// The time within which a running leader or candidate sends a request to each of its voters.
Duration alone_wait(Duration election_timeout);

/// Makes a server without data a member of a cluster. Until then it refuses all requests of Raft: a
/// leader sends them to an address, and a server that lost its data would acknowledge entries and
/// vote a second time in a term. It asks every listed server for its Membership, and the last one
/// that sent it a request of Raft, again and again, until one of two things has happened:
///
/// - Bootstrap: all servers are fresh and were started with the same list, and no cluster has sent
///   a request. The first listed server sends them one Foundation. Each persists it and confirms.
///   Raft starts when all have confirmed. A server accepts no second one, and continues after a
///   crash where it stopped.
/// - Join: a cluster lists this server as a new one. An id with an incarnation is always new. One
///   without is new while the leader lists it as a nonvoter, since no majority counts on its data.
///   If the cluster lists an earlier incarnation, or this id as a voter, the server waits until an
///   operator has replaced that member.
///
/// Threads: the loop.
class ClusterBootstrap final : public TransportEvents,
                               public std::enable_shared_from_this<ClusterBootstrap> {
 public:
  /// Gets the foundation of a new cluster, or nothing if an existing one has added this server.
  using Done = Fn<void(Result<std::optional<Foundation>>)>;

  ClusterBootstrap(std::shared_ptr<Runtime> runtime, std::shared_ptr<CallPort> calls,
                   std::shared_ptr<BootstrapStore> store, ClusterBootstrapOptions options);

  /// Also answers the calls of membership.hpp, until other handlers are set. `done` runs once, on
  /// the loop. Errors: those of the store; invalid_config, when the data of this server and of the
  /// others cannot belong to one cluster.
  void start(Done done);
  void stop();  ///< `done` will not run
  /// For people: what is missing, as the end of a sentence "waiting for ...".
  const std::string& waits_for() const { return waits_for_; }
  Membership membership() const;

  void on_request(Request&& request, Respond respond) override;
  void on_snapshot(InstallSnapshotRequest&& request, std::shared_ptr<BytePipe> state,
                   Respond respond) override;

 private:
  struct Peer {
    ListedServer server = {};
    std::unique_ptr<CallPeer> client = {};
    std::optional<Result<Membership>> membership = {};  ///< its answer in this round
    bool confirmed = false;                             ///< it has persisted the foundation
    bool has_called = false;                            ///< it is `caller_`, listed or not
    bool leads = false;                                 ///< it has called as a leader
    Instant takes_no_calls_since = Instant::never();
  };
  struct Caller {
    Sender sender = {};
    bool leads = false;
    friend bool operator==(const Caller&, const Caller&) = default;
  };

  bool has_incarnation() const { return options_.id.value != options_.name; }
  std::string_view listed_name(const ServerId& id) const;
  const std::string& first_name() const { return options_.cluster.front().name; }
  bool is_first() const { return first_name() == options_.name; }

  void answer_calls();
  Error refuse(const Caller& caller, const MessageHeader& header);
  void ask_caller_too();
  void request_memberships();
  void on_membership(std::size_t which, Result<SharedBytes> answer);
  void on_all_memberships();
  std::string misfit(const Peer& peer) const;
  bool admits(const Peer& peer) const;
  void on_existing_cluster(const Peer& peer);
  std::string unknown_cluster() const;
  void ask_to_join(const ServerAddress& member);
  void bootstrap_if_all_are_fresh();
  std::string obstacle(const Peer& peer) const;
  Foundation first_foundation() const;
  void send_foundation();
  void on_foundation_answer(std::size_t which, const Result<SharedBytes>& answer);
  Result<void> accept(const Foundation& foundation);
  void complete_bootstrap();
  void retry_later(std::string waits_for, LogLevel level = LogLevel::info);
  void start_round_at(Instant due);
  void finish(Result<std::optional<Foundation>> result);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<CallPort> calls_;
  std::shared_ptr<BootstrapStore> store_;
  ClusterBootstrapOptions options_;
  std::optional<Foundation> foundation_;  ///< persisted here
  std::vector<Peer> peers_ = {};          ///< the listed servers, then the caller
  std::optional<Caller> caller_ = {};     ///< of the last request of Raft
  Done done_ = {};
  TimerId timer_ = {};
  Instant started_at_ = {};
  Instant called_at_ = {};  ///< of `caller_`
  std::size_t unanswered_ = 0;
  std::size_t refused_additions_ = 0;
  std::string waits_for_ = {};
  LogLevel logged_level_ = LogLevel::trace;  ///< of waits_for_
  std::string refusal_ = {};  ///< the last peer that did not persist the foundation, and why
  bool is_joining_;           ///< waits until an existing cluster has added this server
  bool has_heard_member_ = false;
  bool addition_requested_ = false;
  bool is_founded_ = false;
  bool is_done_ = false;
};

}  // namespace proa::founding
