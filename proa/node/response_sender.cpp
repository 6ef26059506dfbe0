#include "proa/node/detail/response_sender.hpp"

#include <algorithm>
#include <string>

#include "proa/driver/turn/errors.hpp"
#include "proa/transport/call_options.hpp"

namespace proa {

void ResponseSender::send(const Connection& connection, Result<Applied> applied,
                          CallPort::Respond respond) {
  auto queue = std::ranges::find_if(queues_, [&connection](const Queue& one) {
    return !one.connection.owner_before(connection) && !connection.owner_before(one.connection);
  });
  if (queue == queues_.end() && encoded_bytes_ < kBytesPerTurn && !waits_for(connection)) {
    respond(encode(applied));
    if (encoded_bytes_ >= kBytesPerTurn) go_on_later();
    return;
  }
  if (queue == queues_.end()) queue = queues_.insert(queue, {.connection = connection});
  queue->waiting.push_back({.applied = std::move(applied), .respond = std::move(respond)});
}

Result<SharedBytes> ResponseSender::encode(const Result<Applied>& applied) {
  if (!applied) return fail(applied.error());
  SharedBytes bytes = codec_->encode(*applied);
  encoded_bytes_ += bytes.size();
  if (bytes.size() <= kCallBytesMax) return bytes;
  return fail(Errc::command_too_large, "the command was executed, but its response of " +
                                           std::to_string(bytes.size()) +
                                           " bytes is too large to send to a follower");
}

/// True: send_waiting() comes when the connection has sent what it has.
bool ResponseSender::waits_for(const Connection& connection) {
  const std::shared_ptr<UnsentAnswers> unsent = connection.lock();
  if (unsent == nullptr || unsent->bytes() < kBytesPerTurn) return false;
  unsent->when_sent([self = shared_from_this()] { self->go_on_later(); });
  return true;
}

void ResponseSender::go_on_later() {
  if (std::exchange(will_go_on_, true)) return;
  if (const auto runtime = runtime_.lock())
    runtime->at_turn_end([self = shared_from_this()] { self->send_waiting(); });
}

void ResponseSender::send_waiting() {
  encoded_bytes_ = 0;
  will_go_on_ = false;
  for (auto& [connection, queue] : queues_) {
    const std::size_t limit = encoded_bytes_ + kBytesPerTurn;
    for (; !queue.empty() && encoded_bytes_ < limit && !waits_for(connection); queue.pop_front()) {
      Waiting& next = queue.front();
      if (next.applied && node_.expired())
        next.applied = fail(driver::shutdown_error(Outcome::unknown));
      next.respond(encode(next.applied));
    }
  }
  std::erase_if(queues_, [](const Queue& one) { return one.waiting.empty(); });
  if (encoded_bytes_ >= kBytesPerTurn) go_on_later();
}

}  // namespace proa
