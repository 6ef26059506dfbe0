#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "server/replica/replica.hpp"

namespace proa::server {

struct ServerContext;

/// Repeats a call for the subscribers of the cluster until it succeeds or kLeaderWait has passed.
/// `done` may run inside this call, and does not run after the end of the server.
void ask_leader(const std::shared_ptr<ServerContext>& server, Fn<void(Replica&, ReplyDone)> attempt,
                ReplyDone done);

/// The replies to PUBLISH, SPUBLISH and PUBSUB in a batch. The store knows no subscribers, so the
/// leader is asked before the batch runs, and its replies replace those of the store.
class CountedReplies {
 public:
  /// `done` runs as that of ask_leader.
  static void fetch(const std::shared_ptr<ServerContext>& server, const SharedBytes& batch,
                    Fn<void(Result<CountedReplies>)> done);
  void put_into(kv::Replies& replies) const;

 private:
  struct Place {
    std::size_t command = 0;  ///< in the batch
    bool is_entry = false;
  };
  Result<void> take(Result<kv::Replies> answer);

  std::vector<Place> places_ = {};
  kv::Replies counts_ = {};  ///< one for each place
};

}  // namespace proa::server
