#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "proa/node/status.hpp"
#include "proa/port/applied.hpp"
#include "proa/port/future.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// The writes that Raft has not answered yet. Raft has no time limit for a leader's commands while
/// a majority answers its heartbeats. If no majority stores them, their connections would stay
/// until there is no room for others. Threads: the loop.
class ProposedWrites {
 public:
  /// Each write gets the result of its future, unless check() ends it first.
  void add(std::vector<Write> writes, std::vector<Future<Applied>> futures);

  /// Call it each second. Ends the open writes of a leader that has committed none of its entries
  /// for 10 s, and 1 s more for each MB of these writes.
  void check(Instant now, const Status& status);
  bool is_stalled() const { return is_stalled_; }  ///< from then until the next commit
  static Error refusal();                          ///< of further writes meanwhile

 private:
  struct Batch {
    std::vector<ReplyDone> done = {};  ///< empty functions for the answered ones
    std::size_t bytes = 0;
    void answer(std::size_t which, Result<kv::Reply> reply);
  };

  std::deque<std::weak_ptr<Batch>> batches_ = {};  ///< the callbacks of the futures own them
  LogIndex commit_index_ = {};
  std::optional<Instant> waits_since_ = {};  ///< for an entry after commit_index_
  bool is_stalled_ = false;
};

}  // namespace proa::server
