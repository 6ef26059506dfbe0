#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kv/store.hpp"
#include "proa/node/raft.hpp"
#include "proa/transport/call_server.hpp"
#include "proa/transport/leader_peer.hpp"
#include "server/replica/expirer.hpp"
#include "server/replica/forwarded_messages.hpp"
#include "server/replica/large_answers.hpp"
#include "server/replica/memory_budget.hpp"
#include "server/replica/replica.hpp"
#include "server/replica/store_answers.hpp"
#include "server/replica/store_reads.hpp"

namespace proa::server {

/// Has Raft forward the writes of clients to the leader, for a state machine that is a kv::Store.
/// Set Config::published to the address where Redis clients reach this server: ROLE shows it.
/// `memory`: that of RaftReplicaParts.
void forward_writes(Config& config, std::shared_ptr<MemoryBudget> memory = nullptr);

struct RaftReplicaParts {
  std::shared_ptr<Runtime> runtime = {};
  Raft* raft = nullptr;  ///< created with `store`; outlives the replica
  std::shared_ptr<kv::Store> store = {};
  ServerId self = {};
  std::shared_ptr<CallPort> calls = {};       ///< to the other servers
  std::shared_ptr<MemoryBudget> memory = {};  ///< nullptr: no limit
};

/// The replicated store behind the Raft node of this process. Raft brings the writes to the leader,
/// see forward_writes(). The leader answers reads itself. A follower asks the leader for a read
/// index, and answers from its own store once it has applied that index, or passes the replies of
/// the leader on. Without a leader both wait for one (kLeaderWait). Threads: the loop, unless a
/// function says otherwise.
class RaftReplica final : public Replica, public std::enable_shared_from_this<RaftReplica> {
 public:
  /// Any thread but a lane, as is the destructor.
  static std::shared_ptr<RaftReplica> create(RaftReplicaParts parts);
  ~RaftReplica() override;
  RaftReplica(const RaftReplica&) = delete;
  RaftReplica& operator=(const RaftReplica&) = delete;

  /// Registers the calls that followers forward (forwarded_messages.hpp). Any thread but a lane.
  void serve(CallServer& server);

  void write(std::vector<Write> batch) override;
  void read(std::vector<Read> batch) override;
  void withdraw(std::uint64_t client) override;
  Error cause_of_delay() const override;
  ReplicaStatus status() const override;
  bool leads() const override { return status_.role == Role::leader; }
  std::uint64_t stored_bytes() const override { return parts_.store->bytes(); }
  std::uint64_t forwarded_bytes() const override {
    return forwarded_bytes_ == nullptr ? 0 : *forwarded_bytes_;
  }
  void snapshot(Fn<void(Result<void>)> done) override;

 private:
  struct PendingReads {
    std::vector<Read> batch = {};
    Instant deadline = {};
    std::optional<WallTime> time = {};  ///< of the leader, once the reads wait for an ExpireCommand
    std::optional<Term> term = {};      ///< of the leader, if the log has no entry of it yet
    std::size_t copied_bytes = 0;       ///< see Answers
    std::uint64_t restores = 0;         ///< of the store, before the read index was asked for
  };
  explicit RaftReplica(RaftReplicaParts parts) : parts_(std::move(parts)) {}
  void start();
  Raft& raft() const { return *parts_.raft; }
  bool is_removed() const;
  bool may_wait() const;  ///< a leader may soon take the requests of clients
  Error not_leader() const;
  void on_raft_event();
  void set_view_of_memory(Term led);
  bool admit(Write& write, MemoryBudget::Share& share);
  void catch_up(Fn<void()> then);

  void try_read(PendingReads reads);
  void retry_read(PendingReads reads, Error why);
  void read_on_leader(PendingReads reads);
  void read_through_leader(PendingReads reads);
  void read_once_applied(LogIndex index, WallTime now, PendingReads reads);
  void answer_from_store(PendingReads reads, WallTime now);
  void pass_on(Answers answers, PendingReads reads, WallTime now);
  void read_once_expired(PendingReads reads);
  Result<LogIndex> if_leader(Result<LogIndex> index) const;
  void on_forwarded_read(const SharedBytes& body, CallRespond respond);
  void answer_forwarded(LogIndex index, std::uint64_t restores, ForwardedRead read,
                        CallRespond respond);

  RaftReplicaParts parts_;
  Status status_ = {};  ///< as of the last event of the node
  Subscription events_ = {};
  std::optional<LeaderPeer> leader_ = {};
  std::shared_ptr<StoreReads> store_reads_ = {};
  std::shared_ptr<const std::size_t> forwarded_bytes_ = {};
  std::shared_ptr<Expirer> expirer_ = {};
  LargeAnswers large_answers_ = {};
  std::uint64_t expiries_ = 0;  ///< that reads needed
  std::uint64_t forwarded_writes_ = 0;
  std::uint64_t forwarded_reads_ = 0;
};

}  // namespace proa::server
