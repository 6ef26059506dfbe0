#include "server/process/startup_replica.hpp"

#include <algorithm>
#include <utility>

#include "server/replica/request_errors.hpp"

namespace proa::server {

StartupReplica::StartupReplica(std::shared_ptr<Runtime> runtime, ServerId self,
                               std::function<std::string()> reason, WaitingLimits limits)
    : runtime_(std::move(runtime)),
      self_(std::move(self)),
      reason_(std::move(reason)),
      limits_(limits) {}

void StartupReplica::write(Write write) {
  const std::size_t bytes = write.batch.size();
  wait({.request = std::move(write), .bytes = bytes});
}

void StartupReplica::read(Read read) {
  const std::size_t bytes = read.batch.size();
  wait({.request = std::move(read), .bytes = bytes});
}

void StartupReplica::withdraw(std::uint64_t client) {
  const auto found = std::ranges::find_if(waiting_, [client](const Waiting& one) {
    const auto* const write = std::get_if<Write>(&one.request);
    return write != nullptr && write->client == client;
  });
  if (found == waiting_.end()) return;
  bytes_ -= found->bytes;
  refuse(std::move(*found), Errc::not_leader, reason_());
  waiting_.erase(found);
}

void StartupReplica::wait(Waiting one) {
  if (waiting_.size() >= limits_.requests_max || bytes_ + one.bytes > limits_.bytes_max)
    return refuse(std::move(one), Errc::busy, "too many requests wait: " + reason_());
  bytes_ += one.bytes;
  one.deadline = runtime_->now() + limits_.wait;
  waiting_.push_back(std::move(one));
  if (!has_timer_) arm_timer();
}

void StartupReplica::arm_timer() {
  has_timer_ = true;
  runtime_->start_timer(waiting_.front().deadline, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->refuse_overdue();
  });
}

void StartupReplica::refuse_overdue() {
  has_timer_ = false;
  while (!waiting_.empty() && waiting_.front().deadline <= runtime_->now())
    refuse(take_first(), Errc::not_leader, reason_());
  if (!waiting_.empty()) arm_timer();
}

StartupReplica::Waiting StartupReplica::take_first() {
  Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  bytes_ -= first.bytes;
  return first;
}

void StartupReplica::refuse(Waiting one, Errc code, std::string why) {
  ReplyDone done = std::visit([](auto& request) { return std::move(request.done); }, one.request);
  complete_later(*runtime_, std::move(done), refused(code, std::move(why)));
}

void StartupReplica::hand_over(Replica& next) {
  if (listener_) next.set_listener(std::exchange(listener_, {}));
  next.set_interest(interest_);
  while (!waiting_.empty()) {
    Waiting first = take_first();
    if (auto* const write = std::get_if<Write>(&first.request)) next.write(std::move(*write));
    if (auto* const read = std::get_if<Read>(&first.request)) next.read(std::move(*read));
  }
}

}  // namespace proa::server
