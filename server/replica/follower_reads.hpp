#pragma once

#include <memory>
#include <utility>

#include "proa/transport/call_server.hpp"
#include "server/replica/forwarded_messages.hpp"
#include "server/replica/interests.hpp"
#include "server/replica/large_answers.hpp"
#include "server/replica/raft_view.hpp"
#include "server/replica/store_reads.hpp"

namespace proa::server {

/// Answers the reads that followers forward to this leader. Threads: the loop.
class FollowerReads : public std::enable_shared_from_this<FollowerReads> {
 public:
  FollowerReads(std::shared_ptr<const RaftView> view, std::shared_ptr<StoreReads> store_reads,
                std::shared_ptr<Interests> interests)
      : view_(std::move(view)),
        store_reads_(std::move(store_reads)),
        interests_(std::move(interests)) {}

  void on_call(const SharedBytes& body, CallRespond respond);  ///< of kind kCallRead

 private:
  struct Answering;

  void answer(LogIndex index, std::uint64_t restores, ForwardedRead read, CallRespond respond);
  void count_uses(const ForwardedRead& read, WallTime now) const;
  void add_replies(Answering& answering, std::size_t batch, const kv::Replies& replies);

  std::shared_ptr<const RaftView> view_;
  std::shared_ptr<StoreReads> store_reads_;
  std::shared_ptr<Interests> interests_;
  LargeAnswers large_answers_ = {};
};

}  // namespace proa::server
