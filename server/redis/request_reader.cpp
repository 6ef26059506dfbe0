#include "server/redis/request_reader.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace proa::server {

namespace {
constexpr std::size_t kWaitingBytesMax = std::size_t{1} << 20;
/// Bytes that arrive within this time count as if they came with the first of them.
constexpr Duration kArrivalPrecision = std::chrono::milliseconds{40};
constexpr std::size_t kArrivalsMax = 64;
}  // namespace

RequestReader::RequestReader(Session& session, AwaitedStream& stream)
    : session_(session), stream_(stream), parser_(session.server->options.request) {}

std::size_t RequestReader::read_into(std::span<std::byte> space) {
  const auto arrived = stream_->read_some(space);
  session_.server->counters.input_bytes += arrived.value_or(0);
  if (arrived) return *arrived;
  has_ended_ = true;
  session_.server->log(LogLevel::debug, "client " + session_.remote +
                                            " has disconnected: " + arrived.error().detail);
  return 0;
}

void RequestReader::receive() {
  if (has_ended_) return;
  if (discards_) {
    std::array<std::byte, kChunkBytes> ignored = {};
    discarded_bytes_ += read_into(ignored);
    return;
  }
  session_.active_at = session_.server->runtime->now();
  if (request_ && request_->owner == nullptr) request_->owner = chunk_;
  chunk_.reset();
  std::span<std::byte> space = buffer_.space();
  if (!receives_much_) space = space.first(std::min(space.size(), kChunkBytes));
  const std::size_t arrived = read_into(space);
  buffer_.received(arrived);
  received_end_ += arrived;
  receives_much_ = unread_bytes() >= kChunkBytes;
  const SharedBytes unread = buffer_.unread();
  chunk_ = unread.owner();
  unread_ = unread.view();
  if (arrived > 0) note_arrival(session_.active_at);
}

void RequestReader::note_arrival(Instant now) {
  const bool joins_last = !arrivals_.empty() && (now < arrivals_.back().at + kArrivalPrecision ||
                                                 arrivals_.size() == kArrivalsMax);
  if (!joins_last) arrivals_.push_back({.at = now});
  arrivals_.back().end = received_end_;
}

bool RequestReader::receive_waiting() {
  while (!discards_ && unread_bytes() < kWaitingBytesMax) {
    const std::uint64_t before = received_end_;
    receive();
    if (received_end_ == before) return true;
  }
  return discards_;
}

bool RequestReader::has_unread_input() {
  if (unread_bytes() == 0 && !discards_) receive();
  return unread_bytes() > 0;
}

bool RequestReader::has_only_whole_requests() const {
  if (parser_.is_skipping()) return false;
  resp::RequestParser parser{session_.server->options.request};
  for (ByteView rest = unread_; !rest.empty();) {
    const auto request = parser.next(rest);
    if (!request || !request->has_value()) return false;
    rest = rest.subspan((*request)->bytes);
  }
  return !parser.is_skipping();
}

Result<const resp::Request*> RequestReader::peek() {
  if (request_) return &*request_;
  parser_.set_before_login(session_.needs_login);
  PROA_TRY(request_, parser_.next(unread_));
  if (!request_) {
    arrivals_.clear();  // a request has arrived when its last byte has
    return nullptr;
  }
  const bool is_kept = !request_->arguments.empty() && request_->owner == nullptr;
  buffer_.take(request_->bytes,
               is_kept ? ReceiveBuffer::Taken::kept : ReceiveBuffer::Taken::copied);
  unread_ = unread_.subspan(request_->bytes);
  while (arrivals_.size() > 1 && arrivals_.front().end < parsed_end())
    arrivals_.erase(arrivals_.begin());
  arrived_at_ = arrivals_.empty() ? session_.active_at : arrivals_.front().at;
  return &*request_;
}

void RequestReader::pop() {
  // An empty line, or a piece of a request that is skipped, has no reply.
  if (!request_->arguments.empty() || !request_->refusal.empty()) begins_pipeline_ = false;
  request_.reset();
}

const std::shared_ptr<const void>& RequestReader::owner() const {
  return request_->owner != nullptr ? request_->owner : chunk_;
}

void RequestReader::shrink() {
  if (request_ || unread_bytes() > 0) return;
  chunk_.reset();
  unread_ = {};
  buffer_.shrink();
  parser_.shrink();
}

}  // namespace proa::server
