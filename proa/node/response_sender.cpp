#include "proa/node/detail/response_sender.hpp"

#include <string>

#include "proa/driver/errors.hpp"
#include "proa/transport/call_options.hpp"

namespace proa {

void ResponseSender::send(std::uint64_t follower, Result<Applied> applied,
                          CallPort::Respond respond) {
  if (encoded_bytes_ >= kBytesPerTurn) {
    waiting_[follower].push_back({.applied = std::move(applied), .respond = std::move(respond)});
    return;
  }
  respond(encode(applied));
  if (encoded_bytes_ >= kBytesPerTurn) go_on_later();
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

void ResponseSender::go_on_later() {
  if (const auto runtime = runtime_.lock())
    runtime->at_turn_end([self = shared_from_this()] { self->send_waiting(); });
}

void ResponseSender::send_waiting() {
  encoded_bytes_ = 0;
  for (auto& [follower, queue] : waiting_) {
    const std::size_t limit = encoded_bytes_ + kBytesPerTurn;
    for (; !queue.empty() && encoded_bytes_ < limit; queue.pop_front()) {
      Waiting& next = queue.front();
      if (next.applied && node_.expired())
        next.applied = fail(driver::shutdown_error(Outcome::unknown));
      next.respond(encode(next.applied));
    }
  }
  std::erase_if(waiting_, [](const auto& of_follower) { return of_follower.second.empty(); });
  if (encoded_bytes_ >= kBytesPerTurn) go_on_later();
}

}  // namespace proa
