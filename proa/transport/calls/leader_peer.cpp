#include "proa/transport/leader_peer.hpp"

#include <utility>

#include "proa/base/assert.hpp"

namespace proa {

LeaderPeer::LeaderPeer(std::shared_ptr<Runtime> runtime, std::shared_ptr<CallPort> port,
                       LeaderPeerLimits limits)
    : runtime_(std::move(runtime)), port_(std::move(port)), limits_(limits) {}

void LeaderPeer::follow(const std::optional<Server>& leader) {
  const bool is_same =
      leader.has_value() == leader_.has_value() &&
      (!leader || (leader->id == leader_->id && leader->address == leader_->address));
  if (is_same) return;
  if (link_ != nullptr) {
    earlier_->push_back(std::exchange(link_, nullptr));
    runtime_->start_timer(
        runtime_->now() + limits_.earlier_leader, [weak = std::weak_ptr{earlier_}] {
          const auto earlier = weak.lock();
          if (earlier == nullptr) return;
          const std::shared_ptr<Link> oldest = std::move(earlier->front());  // its calls end last
          earlier->pop_front();
        });
  }
  leader_ = leader;
  if (leader) {
    link_ = std::make_shared<Link>(Link{.runtime = runtime_,
                                        .greeting_limit = limits_.greeting,
                                        .peer = port_->connect_to(*leader)});
  }
}

void LeaderPeer::call(std::uint8_t kind, SharedBytes body, Duration limit, CallPeer::Done done) {
  PROA_ASSERT(link_ != nullptr);
  link_->peer->call(
      kind, std::move(body), limit,
      [weak = std::weak_ptr{link_}, done = std::move(done)](Result<SharedBytes> answer) mutable {
        const auto link = weak.lock();
        if (link != nullptr && answer) link->closed_since.reset();
        if (link != nullptr && !answer) classify(answer.error(), *link);
        done(std::move(answer));
      });
}

void LeaderPeer::classify(Error& error, Link& link) {
  if (link.peer->is_greeted()) {
    link.closed_since.reset();
    // An older leader cannot read a request of a newer follower.
    const bool is_unknown =
        error.code == Errc::protocol_error && error.outcome == Outcome::not_executed;
    if (is_unknown) error.code = Errc::unsupported_by_leader;
    return;
  }
  if (error.code != Errc::unsupported_protocol) return;
  const Instant now = link.runtime->now();
  if (!link.closed_since) link.closed_since = now;
  if (now - *link.closed_since < link.greeting_limit) error.code = Errc::peer_unreachable;
}

}  // namespace proa
