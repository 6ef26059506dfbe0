#include "server/redis/client_deadline.hpp"

#include <algorithm>

#include "server/redis/client_connection.hpp"

namespace proa::server {

/// Nothing: no request waits, or the oldest one waits for the client, has no limit, or ends anyway.
std::optional<Duration> ClientDeadline::time_waited() const {
  const bool has_batch = batch_.has_open_requests();
  const bool waits = has_batch || (reader_.has_request() && !session_.connection->is_finishing());
  if (!waits || stream_.awaits_room() || runner_.waits_without_deadline() || runner_.has_answer() ||
      runner_.has_refusal()) {
    return std::nullopt;
  }
  return clock_.waited(session_.server->runtime->now(),
                       has_batch ? batch_.front().arrived_at : reader_.arrived_at(),
                       batch_.request_bytes() + reader_.request_bytes());
}

/// The timer is never cancelled, so a busy connection starts only a few in a second.
void ClientDeadline::watch() {
  if (has_timer_) return;
  const std::optional<Duration> waited = time_waited();
  if (!waited) return;
  has_timer_ = true;
  const Duration left = session_.server->answer_limit() - *waited;
  session_.connection->if_open_after(std::clamp(left, Duration{}, AnswerClock::kHeld),
                                     [this] { check(); });
}

void ClientDeadline::check() {
  const ServerContext& server = *session_.server;
  has_timer_ = false;
  clock_.limit_to(server.runtime->now());
  if (drop_if_reset()) return;
  if (time_waited() < server.answer_limit()) return watch();
  ClientConnection& connection = *session_.connection;
  const Error why = connection.awaits_pause_end() && !batch_.has_open_requests()
                        ? refusal(Errc::deadline, "CLIENT PAUSE holds this command")
                        : server.replica->cause_of_delay();
  if (runner_.end_overdue(why))
    connection.if_open_after(AnswerClock::kWithdrawal, [this] { runner_.give_up(); });
  connection.flush_later();
}

bool ClientDeadline::drop_if_reset() {
  const bool holds = runner_.waits_without_deadline() || time_waited() >= AnswerClock::kHeld;
  if (!holds || !stream_->was_reset()) return false;
  session_.server->replica->withdraw(session_.id);
  session_.connection->end();
  return true;
}

}  // namespace proa::server
