#include "server/redis/client_closing.hpp"

#include <algorithm>
#include <utility>

#include "server/redis/client_connection.hpp"

namespace proa::server {

namespace {
/// How long a client that is disconnected may take to read its replies.
constexpr Duration kAnswerLimit = std::chrono::seconds{10};

/// A client that has sent more than this in vain may be in the middle of a long pipeline, and read
/// only after it. The connection waits for a pause in its input, but not beyond kSendingLimit.
constexpr std::size_t kLongPipelineBytes = std::size_t{16} << 10;
constexpr Duration kSendingPause = std::chrono::milliseconds{100};
constexpr Duration kSendingLimit = std::chrono::seconds{1};

/// No event tells of an acknowledgement, so the connection looks for it, less and less often.
constexpr Duration kCheckPauseMin = std::chrono::milliseconds{1};
constexpr Duration kCheckPauseMax = std::chrono::milliseconds{100};
}  // namespace

bool ClientClosing::discard_input() {
  const std::size_t before = reader_.discarded_bytes();
  reader_.receive();
  if (reader_.discarded_bytes() == before) return false;
  if (reader_.discarded_bytes() + reader_.unread_bytes() > kLongPipelineBytes)
    sends_until_ = session_.server->runtime->now() + kSendingPause;
  return true;
}

void ClientClosing::set_limit() {
  if (std::exchange(has_limit_, true)) return;
  session_.connection->if_open_after(kAnswerLimit, [this] { session_.connection->end(); });
}

void ClientClosing::end_once_delivered() {
  if (reader_.has_ended()) return session_.connection->end();
  if (!std::exchange(awaits_delivery_, true)) check_delivery(session_.server->runtime->now());
}

void ClientClosing::check_delivery(Instant written_at) {
  const Instant now = session_.server->runtime->now();
  const Duration waited = now - written_at;
  const bool sends = discard_input() || now < sends_until_;
  // No input follows QUIT, and a client may delay its acknowledgement by 40 ms.
  // TLS drops the replies that a full socket has not taken.
  const bool has_quit = session_.last_command == "quit" &&
                        reader_.discarded_bytes() + reader_.unread_bytes() == 0 &&
                        stream_->unacknowledged_bytes() <= kLongPipelineBytes;
  const bool may_lose_replies =
      !reader_.has_ended() && !outbox_.is_broken() && !has_quit &&
      ((sends && waited < kSendingLimit) || stream_->unacknowledged_bytes() > 0);
  if (!may_lose_replies || waited >= kAnswerLimit) return session_.connection->end();
  const Duration pause = std::clamp(waited / 4, kCheckPauseMin, kCheckPauseMax);
  session_.connection->if_open_after(pause, [this, written_at] { check_delivery(written_at); });
}

}  // namespace proa::server
