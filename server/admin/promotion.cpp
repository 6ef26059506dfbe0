#include "server/admin/promotion.hpp"

#include <utility>

#include "server/admin/messages.hpp"

namespace proa::server {

namespace {
constexpr Duration kPause = std::chrono::milliseconds{250};
}  // namespace

void Promotion::start(Fn<void()> done) {
  done_ = std::move(done);
  check_later();
}

void Promotion::stop() {
  done_ = {};
  runtime_->cancel_timer(timer_);
}

void Promotion::check_later() {
  timer_ = runtime_->start_timer(runtime_->now() + kPause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && self->done_) self->check();
  });
}

void Promotion::check() {
  const Status status = raft_.status();
  const Server* const listed = status.latest_configuration.configuration.find(self_.id);
  if (listed != nullptr && *listed == self_) {
    Fn<void()> done = std::exchange(done_, {});
    return done();
  }
  if (listed == nullptr && was_listed_) return stop();
  was_listed_ = listed != nullptr;
  if (listed != nullptr && listed->address != self_.address)
    return check_own_address(leader_or_member(status));
  if (!status.leader) return check_later();
  request_change(status.leader->address);
}

/// A leader cannot reach a server that moved, which therefore does not know it. The other members
/// do; each is asked in turn.
ServerAddress Promotion::leader_or_member(const Status& status) {
  if (status.leader) return status.leader->address;
  const std::vector<Server>& members = status.latest_configuration.configuration.servers;
  const Server& next = members[asked_++ % members.size()];
  return next.id == self_.id ? members[asked_++ % members.size()].address : next.address;
}

/// With a mistyped address the cluster would lose this server. `first` leads or knows who does.
void Promotion::check_own_address(const ServerAddress& first) {
  calls_->call(self_.address, {.kind = CallKind::status},
               [weak = weak_from_this(), first](const Result<SharedBytes>& answer) {
                 const auto self = weak.lock();
                 if (self == nullptr || !self->done_) return;
                 const auto status =
                     answer ? decode_status(*answer) : Result<ServerStatus>{fail(answer.error())};
                 if (!status || status->id != self->self_.id) return self->check_later();
                 self->request_change(first);
               });
}

void Promotion::request_change(const ServerAddress& first) {
  const SharedBytes body = CallWriter{}.u64(0).server(self_).take();
  calls_->call(first, {.kind = CallKind::add, .body = body},
               [weak = weak_from_this()](const Result<SharedBytes>& answer) {
                 const auto self = weak.lock();
                 if (self == nullptr || !self->done_) return;
                 if (!answer && self->reported_.insert(answer.error().code).second) {
                   self->logger_->log(LogLevel::info, "this server asks again to be listed: " +
                                                          answer.error().detail);
                 }
                 self->check_later();  // sees in the configuration whether the change was made
               });
}

}  // namespace proa::server
