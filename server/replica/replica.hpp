#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kv/memory_need.hpp"
#include "kv/query.hpp"
#include "kv/reply.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/result.hpp"
#include "proa/node/status.hpp"

namespace proa::server {

/// How long a read or write looks for a leader that takes it. With the default time limits,
/// an election ends sooner. Clients must have their reply after 2.5 s.
constexpr Duration kLeaderWait = std::chrono::seconds{2};

/// For requests that wait until Raft runs.
struct WaitingLimits {
  Duration wait = kLeaderWait;
  std::size_t requests_max = 65536;
  std::size_t bytes_max = std::size_t{256} << 20;  ///< of commands and keys
};

using ReplyDone = Fn<void(Result<kv::Reply>)>;

/// A command to replicate, encoded with kv::encode_command.
struct Write {
  SharedBytes command = {};
  ReplyDone done = {};
  /// Writes with the same number are executed in the order of the calls; the others may change
  /// places when the leader changes.
  std::uint64_t client = 0;
  std::size_t requests = 1;  ///< of the client, which the command combines
  /// Nothing: it depends on the store. With it the replica need not decode the command.
  std::optional<kv::MemoryNeed> need = {};
};
struct Read {
  kv::Query query = {};
  ReplyDone done = {};
  /// Set if the reply may be a large copy. When a batch has made enough such replies, the replica
  /// calls this with the rest of the batch, from this read on, instead of answering it. The caller
  /// passes the reads to Replica::read again when it has room. Runs on the loop.
  Fn<void(std::vector<Read>)> give_back = {};
};

/// The cluster as this server sees it, for INFO and ROLE.
struct ReplicaStatus {
  ServerId self = {};
  Role role = Role::follower;
  Term term = {};
  std::optional<Server> leader = {};
  std::string leader_client_address = {};  ///< host:port of the leader's clients; empty: unknown
  LogIndex commit_index = {};
  LogIndex applied_index = {};
  std::size_t servers = 0;
  std::uint64_t keys = 0;
  std::uint64_t forwarded_writes = 0;
  std::uint64_t forwarded_reads = 0;
  std::size_t voters = 0;
  std::uint64_t expiring_keys = 0;  ///< keys that have a deadline
  std::uint64_t expired_keys = 0;   ///< removed since the start of the server
  std::size_t followers = 0;        ///< of a leader: those that answered within a heartbeat timeout
};

/// The replicated store, as the Redis server uses it. Threads: the loop.
class Replica {
 public:
  virtual ~Replica() = default;
  /// Each `done` runs once, on the loop, never inside this call. Writes of a client that are
  /// executed take effect in the order of the calls and, within a batch, in its order. Without a
  /// leader they wait for one. After an error, Error::outcome says whether the write may have been
  /// executed. The caller limits the time.
  virtual void write(std::vector<Write> batch) = 0;
  /// The open writes of this client that have not left this server soon end with
  /// Outcome::not_executed.
  virtual void withdraw(std::uint64_t /*client*/) {}
  /// The refusal for a request that has waited for too long.
  virtual Error cause_of_delay() const {
    return refusal(Errc::deadline,
                   "the cluster has not answered in time; it is overloaded, or disks or servers "
                   "hang; proa status shows which servers are behind");
  }
  /// Linearizable: each reply includes every write that any server acknowledged before the call.
  /// The reads of a batch take effect in its order; open batches may overtake each other.
  virtual void read(std::vector<Read> batch) = 0;
  virtual ReplicaStatus status() const = 0;
  virtual bool leads() const { return status().role == Role::leader; }
  /// An estimate of the memory that keys and values use on this server. Quick.
  virtual std::uint64_t stored_bytes() const { return 0; }
  /// Bytes of the requests that other servers have sent and that are not answered yet.
  virtual std::uint64_t forwarded_bytes() const { return 0; }
  /// Stores a snapshot on this server, unless the last one has everything. A follower catches up
  /// first. `done` runs once, on the loop. Errors: not_leader, the server is starting; those of
  /// Raft::snapshot.
  virtual void snapshot(Fn<void(Result<void>)> done) {
    done(refused(Errc::not_leader, "this server is starting"));
  }
  /// `next` gets all later requests. Passes those on that wait here.
  virtual void hand_over(Replica& /*next*/) {}
};

}  // namespace proa::server
