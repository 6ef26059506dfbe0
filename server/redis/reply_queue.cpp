#include "server/redis/reply_queue.hpp"

#include <utility>

#include "proa/base/assert.hpp"

namespace proa::server {
namespace {

/// Adds the next part of a reply to the outbox, at least one value. Each function returns whether
/// its argument is complete.
struct Encoder {
  Outbox& outbox;
  std::size_t bytes_max;
  resp::Protocol protocol;
  ReplyProgress& progress;

  bool add(const ExpectedReply& expected) const {
    if (const auto* const reply = std::get_if<kv::Reply>(&expected.reply)) {
      if (const auto* const values = std::get_if<kv::Values>(reply)) return add_values(*values);
      if (const auto* const steps = std::get_if<kv::Replies>(reply)) return add_steps(steps->all);
      outbox.add(*reply, protocol);
      return true;
    }
    if (const auto* const steps = std::get_if<TransactionReplies>(&expected.reply)) {
      return add_steps(*steps);
    }
    outbox.add(std::get<std::string>(expected.reply));
    return true;
  }

  template <class Step>
  bool add_steps(const std::vector<Step>& steps) const {
    if (progress.steps == 0 && progress.values == 0) outbox.writer(protocol).array(steps.size());
    while (progress.steps < steps.size() && add_step(steps[progress.steps])) {
      progress = {.steps = progress.steps + 1};
      if (outbox.counted_bytes() >= bytes_max) break;
    }
    return progress.steps == steps.size();
  }

  bool add_step(const TransactionReplies::value_type& step) const {
    if (const auto* const reply = std::get_if<kv::StepReply>(&step)) return add_step(*reply);
    outbox.add(std::get<std::string>(step));
    return true;
  }

  bool add_step(const kv::StepReply& step) const {
    if (const auto* const values = std::get_if<kv::Values>(&step)) return add_values(*values);
    outbox.add(kv::reply_of(step), protocol);
    return true;
  }

  bool add_values(const kv::Values& values) const {
    if (progress.values == 0) outbox.writer(protocol).array(values.size());
    while (progress.values < values.size()) {
      const auto& value = values[progress.values++];
      value ? outbox.add_value(*value, protocol) : outbox.writer(protocol).nil();
      if (outbox.counted_bytes() >= bytes_max) break;
    }
    return progress.values == values.size();
  }
};

}  // namespace

std::uint64_t ReplyQueue::add(ExpectedReply expected) {
  request_bytes_ += expected.request_bytes;
  padding_bytes_ += expected.padding_bytes;
  replies_.push_back(std::move(expected));
  return first_ + replies_.size() - 1;
}

ExpectedReply& ReplyQueue::at(std::uint64_t number) {
  PROA_ASSERT(number >= first_);
  PROA_ASSERT(number - first_ < replies_.size());
  return replies_[static_cast<std::size_t>(number - first_)];
}

void ReplyQueue::count(ExpectedReply& expected, std::size_t bytes) {
  expected.reply_bytes += bytes;
  reply_bytes_ += bytes;
}

bool ReplyQueue::is_next_known() const {
  return !replies_.empty() && !std::holds_alternative<std::monostate>(replies_.front().reply);
}

bool ReplyQueue::holds_back(const Outbox& outbox) const {
  return !replies_.empty() && !is_next_known() && outbox.bytes() <= replies_.front().held_bytes;
}

void ReplyQueue::move_to(Outbox& outbox, std::size_t bytes_max) {
  while (is_next_known() && outbox.counted_bytes() < bytes_max) {
    const ExpectedReply& next = replies_.front();
    const Encoder encoder{outbox, bytes_max, next.protocol, progress_};
    if (next.is_silent || encoder.add(next)) pop();
  }
}

void ReplyQueue::drop_known() {
  while (is_next_known())
    pop();
}

void ReplyQueue::pop() {
  request_bytes_ -= replies_.front().request_bytes;
  padding_bytes_ -= replies_.front().padding_bytes;
  reply_bytes_ -= replies_.front().reply_bytes;
  replies_.pop_front();
  progress_ = {};
  ++first_;
}

}  // namespace proa::server
