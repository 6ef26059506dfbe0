#pragma once

#include <optional>
#include <utility>

#include "proa/base/result.hpp"
#include "proa/model/messages.hpp"

namespace proa {

/// Tells a peer without pre-vote (thesis §9.6) from one that crashed. hashicorp/raft before 1.7.0
/// does not know RequestPreVote and closes the connection without a reply, but every connection to
/// a server that crashes ends like this too. So after such an end the next RequestPreVote follows a
/// RequestVote of term 0 on the same connection: all versions answer it, and no election has this
/// term. A peer that answers the one and then closes the connection on the other has no pre-vote.
///
/// That counts as a grant, as hashicorp/raft counts the error "unexpected command". Otherwise a
/// candidate that needs the vote of such a peer could never start an election. The peer is asked
/// again at each pre-vote, because it may have been upgraded. Threads: the loop.
class PreVoteSupport {
 public:
  /// The request to send before `request`, if any.
  std::optional<Request> question_before(const Request& request) const {
    const auto* pre_vote = std::get_if<RequestPreVoteRequest>(&request);
    if (pre_vote == nullptr || !is_in_doubt_) return std::nullopt;
    return RequestVoteRequest{.candidate = pre_vote->candidate, .header = pre_vote->header};
  }

  /// `pre_vote_is_next`: the next reply must be that to a RequestPreVote, which is already sent.
  void on_reply(const Result<Reply>& reply, bool pre_vote_is_next) {
    if (!reply) return;
    if (std::holds_alternative<RequestPreVoteReply>(*reply)) is_in_doubt_ = false;
    const auto* vote = std::get_if<RequestVoteReply>(&*reply);
    if (vote != nullptr && pre_vote_is_next) answer_ = *vote;
  }

  /// The peer closed the connection in place of the reply to a RequestPreVote. Returns the reply
  /// that counts instead, if the peer has no pre-vote. It has the term and header of the peer's
  /// answer, so that they are checked like those of any reply.
  std::optional<Reply> on_closed() {
    is_in_doubt_ = true;
    const auto answer = std::exchange(answer_, std::nullopt);
    if (!answer) return std::nullopt;
    return RequestPreVoteReply{.term = answer->term, .granted = true, .header = answer->header};
  }

  /// The connection ended for another reason, such as a time limit.
  void on_disconnected() { answer_.reset(); }

 private:
  bool is_in_doubt_ = false;
  std::optional<RequestVoteReply> answer_ = {};  ///< the pre-vote behind it has no reply yet
};

}  // namespace proa
