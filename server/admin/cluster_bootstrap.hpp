#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/base/logger.hpp"
#include "proa/model/configuration.hpp"
#include "proa/transport/call_server.hpp"
#include "proa/transport/calls/call_client.hpp"
#include "server/admin/leader_calls.hpp"
#include "server/admin/listed_server.hpp"
#include "server/admin/messages.hpp"

namespace proa::server {

/// Keeps the progress of a ClusterBootstrap on disk. Each function returns when its change is
/// durable. Blocking. Threads: the loop, before Raft runs.
class BootstrapStore {
 public:
  virtual ~BootstrapStore() = default;
  /// Appends the configuration as the first entry of the log, marked as pending.
  virtual Result<void> persist_configuration(const Configuration& configuration) = 0;
  /// This server is a member of a cluster: removes the mark of the two other functions.
  virtual Result<void> persist_done() = 0;
  /// This server asks an existing cluster to add it, and is to become a voter there.
  virtual Result<void> persist_joining() = 0;
};

struct ClusterBootstrapOptions {
  ServerId id = {};            ///< of this server
  ServerAddress address = {};  ///< where other servers reach it
  std::vector<ListedServer> cluster = {};
  /// Persisted by an earlier start, but not yet confirmed by every server.
  std::optional<Configuration> pending = {};
  Duration pause = std::chrono::milliseconds{250};  ///< between two rounds of requests
  Duration call_limit = std::chrono::seconds{3};
  CallOptions calls = {};  ///< `hello` names this server
  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();
};

struct BootstrapResult {
  bool joins = false;  ///< an existing cluster has added this server
  Configuration configuration = {};
};

/// Makes a server without data a member of a cluster, before Raft runs on it. It asks every listed
/// server for its Membership, again and again, until one of two things has happened:
///
/// - Bootstrap: all servers are fresh and were started with the same list. The first listed server
///   sends them one configuration. Each persists it as the first entry of its log and confirms.
///   Raft starts when all have confirmed. A server accepts no second configuration, and continues
///   after a crash where it stopped.
/// - Join: a listed server is a member of a cluster that fits the list: its servers have the listed
///   names and addresses. This server asks to be added as a nonvoter.
///   But if that cluster still lists an earlier incarnation of this server, it waits until an
///   operator has replaced it.
///
/// Raft runs only once the configuration lists this server's id, incarnation included. A leader
/// sends AppendEntries to an address, not to an id. If a server that lost its disk ran Raft at its
/// old address, it would acknowledge entries as its earlier incarnation and could vote twice in one
/// term. Threads: the loop.
class ClusterBootstrap : public std::enable_shared_from_this<ClusterBootstrap> {
 public:
  using Done = Fn<void(Result<BootstrapResult>)>;

  ClusterBootstrap(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
                   std::shared_ptr<BootstrapStore> store, ClusterBootstrapOptions options);

  /// Also answers the calls `membership`, `bootstrap` and `bootstrap_done`, until other handlers
  /// are set. `done` runs once, on the loop. Errors: those of the store; invalid_config, when the
  /// data of this server and of the others cannot belong to one cluster.
  void start(CallServer& server, Done done);
  void stop();  ///< `done` will not run
  /// For people: what is missing, as the end of a sentence "waiting for ...".
  const std::string& waits_for() const { return waits_for_; }

 private:
  struct Peer {
    ListedServer server = {};
    std::unique_ptr<CallClient> client = {};
    std::optional<Result<Membership>> membership = {};  ///< its answer in this round
    bool confirmed = false;                             ///< it has persisted the configuration
  };

  Membership membership() const;
  std::string own_name() const;
  const std::string& first_name() const { return options_.cluster.front().name; }
  bool is_first() const { return first_name() == own_name(); }

  void request_memberships();
  void on_membership(std::size_t which, Result<SharedBytes> answer);
  void on_all_memberships();
  void on_existing_cluster(const Membership& member, const ServerAddress& address);
  void request_addition(const ServerAddress& address);
  std::string missing_servers() const;
  Configuration first_configuration() const;
  void send_configuration();
  void on_configuration_answer(std::size_t which, const Result<SharedBytes>& answer);
  Result<void> accept_configuration(const Configuration& configuration);
  void complete_bootstrap();
  void retry_later(std::string waits_for);
  void finish(Result<BootstrapResult> result);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<StreamLayer> streams_;
  std::shared_ptr<BootstrapStore> store_;
  ClusterBootstrapOptions options_;
  std::optional<Configuration> configuration_;  ///< persisted here
  std::shared_ptr<LeaderCalls> leader_calls_ = {};
  std::vector<Peer> peers_ = {};
  Done done_ = {};
  TimerId timer_ = {};
  std::size_t unanswered_ = 0;
  std::size_t refused_additions_ = 0;
  std::string waits_for_ = {};
  std::string logged_ = {};   ///< the last waits_for_ in the log
  std::string refusal_ = {};  ///< the last peer that did not persist the configuration, and why
  bool is_joining_ = false;   ///< waits until an existing cluster has added this server
  bool addition_requested_ = false;
  bool is_done_ = false;
};

}  // namespace proa::server
