#include "server/replica/event_relay.hpp"

#include <optional>

namespace proa::server {
namespace {

std::size_t memory_of(const kv::Events& events) {
  std::size_t bytes = 0;
  for (const kv::Events::Message& message : events.messages)
    bytes += sizeof message + message.channel.size() + message.text.size();
  for (const kv::Events::Change& change : events.changes)
    bytes += sizeof change + change.key.size();
  return bytes;
}

}  // namespace

void EventRelay::add(kv::Events events) {
  const std::size_t bytes = memory_of(events);
  queue_.with([&](Queue& queue) {
    queue.waiting.push_back(queue.bytes < kBytesMax ? Waiting{std::move(events), bytes}
                                                    : Waiting{.events = {.has_gap = true}});
    queue.bytes += queue.waiting.back().bytes;
  });
  const std::shared_ptr<Runtime> runtime = runtime_.lock();
  if (runtime == nullptr) return;
  runtime->loop().post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && !self->is_held_) self->pass_on();
  });
}

std::uint64_t EventRelay::added() const {
  return queue_.with([](const Queue& queue) { return queue.passed + queue.waiting.size(); });
}

void EventRelay::pass_on(std::uint64_t added) {
  const auto take = [added](Queue& queue) -> std::optional<kv::Events> {
    if (queue.waiting.empty() || added <= queue.passed) return std::nullopt;
    Waiting first = std::move(queue.waiting.front());
    queue.waiting.pop_front();
    queue.bytes -= first.bytes;
    ++queue.passed;
    return std::move(first.events);
  };
  while (const std::optional<kv::Events> events = queue_.with(take))
    listener_(*events);
}

void EventRelay::release() {
  is_held_ = false;
  pass_on();
}

}  // namespace proa::server
