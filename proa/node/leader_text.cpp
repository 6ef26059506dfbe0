#include "proa/node/detail/leader_text.hpp"

#include <algorithm>
#include <utility>

#include "proa/transport/calls/call_codec.hpp"

namespace proa {
namespace {

constexpr Duration kAnswerLimit = std::chrono::seconds{3};
constexpr Duration kRetryPause = std::chrono::seconds{1};
/// The pause doubles with each connection that is closed before its handshake. A broken line does
/// that to some. A server of hashicorp/raft does it to all, and logs an error for each.
constexpr Duration kClosedPauseMax = std::chrono::hours{1};

}  // namespace

void serve_published(CallPort& port, std::string text) {
  port.on(kCallPublished, [text = std::move(text)](const SharedBytes&, CallPort::Respond respond) {
    respond(CallWriter{}.text(text).take());
  });
}

void LeaderText::start() {
  events_ = parts_.publisher->observe_all([weak = weak_from_this()](const AnyEvent& event) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (const auto* changed = std::get_if<LeaderChanged>(&event)) self->follow(changed->leader);
    const auto* const role = std::get_if<RoleChanged>(&event);
    if (role != nullptr && role->role == Role::shutdown) self->follow(std::nullopt);
  });
}

void LeaderText::stop() {
  events_ = {};
  parts_.runtime->cancel_timer(retry_);
  peer_.reset();
}

void LeaderText::follow(const std::optional<Server>& leader) {
  parts_.runtime->cancel_timer(retry_);
  peer_.reset();
  // The same server may have restarted with another text.
  if (const auto driver = parts_.driver.lock()) driver->set_leader_published({}, {});
  if (!leader) return;
  leader_ = *leader;
  if (leader_.id == parts_.self) return set(parts_.own);
  peer_ = parts_.port->connect_to(leader_);
  pause_ = kRetryPause;
  ask();
}

void LeaderText::ask() {
  peer_->call(kCallPublished, {}, kAnswerLimit,
              [weak = weak_from_this(), peer = peer_.get()](const Result<SharedBytes>& answer) {
                const auto self = weak.lock();
                if (self != nullptr && self->peer_.get() == peer) self->on_answer(answer);
              });
}

/// A leader that publishes no text does not know the call.
void LeaderText::on_answer(const Result<SharedBytes>& answer) {
  if (answer) {
    CallReader reader{*answer};
    const std::string text = reader.text();
    if (reader.finish("the text of the leader")) set(text);
    return;
  }
  const bool is_unknown = answer.error().code == Errc::unsupported_protocol;
  if (is_unknown && peer_->is_greeted()) return;
  pause_ = is_unknown ? std::min(2 * pause_, kClosedPauseMax) : kRetryPause;
  retry_ = parts_.runtime->start_timer(parts_.runtime->now() + pause_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && self->peer_ != nullptr) self->ask();
  });
}

void LeaderText::set(const std::string& text) {
  parts_.publisher->set_leader_published(leader_.id, text);
  if (const auto driver = parts_.driver.lock()) driver->set_leader_published(leader_.id, text);
}

}  // namespace proa
