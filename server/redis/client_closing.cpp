#include <algorithm>
#include <array>
#include <utility>

#include "server/redis/client_connection.hpp"

// The end of a connection. Linux resets a closed socket that has or gets input, and drops the
// replies that it has not delivered. So a connection that finishes discards its input, and stays
// open until the client's machine has acknowledged the replies.

namespace proa::server {

namespace {
/// How long a client that is disconnected may take to read its replies.
constexpr Duration kAnswerLimit = std::chrono::seconds{10};

constexpr std::size_t kDiscardedBytesPerRead = std::size_t{16} << 10;
/// A client that has sent more than this in vain may be in the middle of a long pipeline, and read
/// only after it. The connection waits for a pause in its input, but not beyond kSendingLimit.
constexpr std::size_t kLongPipelineBytes = std::size_t{16} << 10;
constexpr Duration kSendingPause = std::chrono::milliseconds{100};
constexpr Duration kSendingLimit = std::chrono::seconds{1};

/// No event tells of an acknowledgement, so the connection looks for it, less and less often.
constexpr Duration kCheckPauseMin = std::chrono::milliseconds{1};
constexpr Duration kCheckPauseMax = std::chrono::milliseconds{100};
}  // namespace

void ClientConnection::finish() {
  is_finishing_ = true;
  flush_later();
}

/// Linux reports room only when a large part of its buffer is free, which may be megabytes.
void ClientConnection::notice_slow_reading() {
  if (undelivered_bytes_ == 0) return;
  const std::size_t before = std::exchange(undelivered_bytes_, stream_->unacknowledged_bytes());
  // A socket that is empty at the first look may have been so for long.
  const bool has_read = undelivered_bytes_ < before && (undelivered_bytes_ > 0 || reads_slowly_);
  if (has_read) session_.active_at = session_.server->runtime->now();
  reads_slowly_ = undelivered_bytes_ > 0;
}

void ClientConnection::dismiss() {
  if (std::exchange(is_dismissed_, true)) return;
  finish();
  if_open_after(kAnswerLimit, [this] { end(); });
}

/// `task` also waits in FlushQueue, because the timers of thousands of clients may be due together.
void ClientConnection::if_open_after(Duration time, Fn<void()> task) {
  Runtime& runtime = *session_.server->runtime;
  auto enqueue = [weak = weak_from_this(), task = std::move(task)]() mutable {
    const auto waiting = weak.lock();
    if (waiting == nullptr) return;
    waiting->session_.server->flushes->add([weak, task = std::move(task)]() mutable {
      const auto self = weak.lock();
      if (self != nullptr && self->stream_.is_open()) task();
    });
  };
  runtime.start_timer(runtime.now() + time, std::move(enqueue));
}

void ClientConnection::refuse(std::string_view error) {
  reply_error(error);
  finish();
}

/// False: no input was waiting.
bool ClientConnection::discard_input() {
  if (input_ended_) return false;
  std::array<std::byte, kDiscardedBytesPerRead> ignored = {};
  const auto arrived = stream_->read_some(ignored);
  input_ended_ = !arrived;
  if (input_ended_ || *arrived == 0) return false;
  discarded_bytes_ += *arrived;
  if (discarded_bytes_ > kLongPipelineBytes) {
    sends_until_ = session_.server->runtime->now() + kSendingPause;
  }
  return true;
}

/// `written_at`: when the stream took the last reply.
void ClientConnection::end_once_delivered(Instant written_at) {
  const Instant now = session_.server->runtime->now();
  const Duration waited = now - written_at;
  const bool sends = discard_input() || now < sends_until_;
  // No input follows QUIT, and a client may delay its acknowledgement by 40 ms.
  // TLS drops the replies that a full socket has not taken.
  const bool has_quit = session_.last_command == "quit" && discarded_bytes_ + unread_bytes() == 0 &&
                        stream_->unacknowledged_bytes() <= kLongPipelineBytes;
  const bool may_lose_replies =
      !input_ended_ && !client_is_gone_ && !has_quit &&
      ((sends && waited < kSendingLimit) || stream_->unacknowledged_bytes() > 0);
  if (!may_lose_replies || waited >= kAnswerLimit) return end();
  const Duration pause = std::clamp(waited / 4, kCheckPauseMin, kCheckPauseMax);
  if_open_after(pause, [this, written_at] { end_once_delivered(written_at); });
}

void ClientConnection::close() {
  stream_.close();
  session_.server->client_bytes -= std::exchange(counted_bytes_, 0);
  session_.server->open_writes->remove(std::exchange(open_writes_, {}));
  closed_ = {};
}

void ClientConnection::log_end(const Error& error) const {
  session_.server->log(LogLevel::debug,
                       "client " + session_.remote + " has disconnected: " + error.detail);
}

void ClientConnection::end() {
  const auto self = shared_from_this();
  Fn<void()> closed = std::exchange(closed_, {});
  close();
  if (closed) closed();
}

}  // namespace proa::server
