#include "server/process/startup_replica.hpp"

#include <utility>

#include "server/replica/fail_all.hpp"

namespace proa::server {

StartupReplica::StartupReplica(std::shared_ptr<Runtime> runtime, ServerId self,
                               std::function<std::string()> reason, WaitingLimits limits)
    : runtime_(std::move(runtime)),
      self_(std::move(self)),
      reason_(std::move(reason)),
      limits_(limits) {}

void StartupReplica::write(std::vector<Write> batch) {
  Waiting waiting{.writes = std::move(batch)};
  for (const Write& one : waiting.writes)
    waiting.bytes += one.command.size();
  wait(std::move(waiting));
}

void StartupReplica::read(std::vector<Read> batch) {
  Waiting waiting{.reads = std::move(batch)};
  for (const Read& one : waiting.reads) {
    for (const SharedBytes& key : one.query.keys)
      waiting.bytes += key.size();
  }
  wait(std::move(waiting));
}

/// The writes of a batch are those of one client. Its place stays, since a timer may wait for it.
void StartupReplica::withdraw(std::uint64_t client) {
  for (Waiting& batch : waiting_) {
    if (batch.writes.empty() || batch.writes.front().client != client) continue;
    requests_ -= batch.requests();
    bytes_ -= batch.bytes;
    refuse(std::exchange(batch, {.deadline = batch.deadline}), Errc::not_leader, reason_());
  }
}

void StartupReplica::wait(Waiting batch) {
  if (requests_ + batch.requests() > limits_.requests_max ||
      bytes_ + batch.bytes > limits_.bytes_max) {
    return refuse(std::move(batch), Errc::busy, "too many requests wait: " + reason_());
  }
  requests_ += batch.requests();
  bytes_ += batch.bytes;
  batch.deadline = runtime_->now() + limits_.wait;
  waiting_.push_back(std::move(batch));
  if (waiting_.size() == 1) arm_timer();
}

void StartupReplica::arm_timer() {
  runtime_->start_timer(waiting_.front().deadline, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->refuse_overdue();
  });
}

void StartupReplica::refuse_overdue() {
  while (!waiting_.empty() && waiting_.front().deadline <= runtime_->now())
    refuse(take_first(), Errc::not_leader, reason_());
  if (!waiting_.empty()) arm_timer();
}

StartupReplica::Waiting StartupReplica::take_first() {
  Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  requests_ -= first.requests();
  bytes_ -= first.bytes;
  return first;
}

void StartupReplica::refuse(Waiting batch, Errc code, std::string why) {
  runtime_->loop().post(
      [batch = std::move(batch), error = refusal(code, std::move(why))]() mutable {
        fail_all(batch.writes, error);
        fail_all(batch.reads, error);
      });
}

void StartupReplica::hand_over(Replica& next) {
  while (!waiting_.empty()) {
    Waiting first = take_first();
    if (!first.writes.empty()) next.write(std::move(first.writes));
    if (!first.reads.empty()) next.read(std::move(first.reads));
  }
}

}  // namespace proa::server
