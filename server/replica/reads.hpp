#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "proa/transport/leader_peer.hpp"
#include "server/replica/forwarded_messages.hpp"
#include "server/replica/interests.hpp"
#include "server/replica/raft_view.hpp"
#include "server/replica/store_reads.hpp"
#include "server/replica/writes.hpp"

namespace proa::server {

/// Linearizable reads of this server's clients (thesis §6.4). Those of one turn share a read index.
/// A follower asks the leader for it, and answers from its own store once it has applied that
/// index, or passes the replies of the leader on. Without a leader they wait for one (kLeaderWait).
/// Threads: the loop.
class Reads : public std::enable_shared_from_this<Reads> {
 public:
  struct Parts {
    std::shared_ptr<const RaftView> view = {};
    std::shared_ptr<CallPort> calls = {};
    std::shared_ptr<StoreReads> store_reads = {};
    std::shared_ptr<Writes> writes = {};
    std::shared_ptr<const Interests> interests = {};
  };

  explicit Reads(Parts parts);
  ~Reads();
  Reads(const Reads&) = delete;
  Reads& operator=(const Reads&) = delete;

  void read(Read read);  ///< as Replica::read
  void follow();         ///< call it after each change of the view
  /// Tells the leader the interest of this server, now and again while there is one.
  void tell_interest();
  std::uint64_t forwarded() const { return forwarded_; }  ///< commands

 private:
  /// The reads of one call to the leader.
  struct Asked {
    OpenReads reads = {};
    std::vector<std::size_t> sent = {};  ///< for each batch of the call, its place in `reads`
    std::optional<Term> term = {};       ///< of the leader, if the log has no entry of it yet
  };
  using Next = void (Reads::*)(OpenReads);

  const RaftView& view() const { return *parts_.view; }
  void gather(OpenReads& into, Next next, OpenRead open);
  void begin(OpenReads reads);
  void retry(OpenReads reads, Error why);
  void read_at_once(OpenReads reads);
  void read_on_leader(OpenReads reads);
  void read_through_leader(OpenReads reads);
  void add_batches(Asked& asked, ForwardedRead& call) const;
  void on_answer(Asked asked, const Result<SharedBytes>& bytes);
  void read_once_applied(Asked asked, LogIndex index, WallTime now);
  Instant deadline_for_store(const OpenRead& open) const;
  void answer_from_store(OpenReads reads, std::optional<WallTime> now);
  void on_unanswered(OpenRead open);
  void read_after_entry(OpenReads reads);

  Parts parts_;
  LeaderPeer leader_;
  // Each is passed on by a task of this turn.
  OpenReads new_ = {};
  OpenReads at_once_ = {};
  OpenReads needing_entry_ = {};
  bool is_renewing_ = false;
  std::uint64_t forwarded_ = 0;
};

}  // namespace proa::server
