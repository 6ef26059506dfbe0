#include <algorithm>
#include <utility>

#include "server/redis/client_connection.hpp"

// A client that gets no reply in time sends its write again. So when the oldest request of a
// connection is overdue by AnswerClock, all its requests end. Reads are refused, and so are the
// writes that have not left this server. The other writes have an unknown outcome.

namespace proa::server {

/// Nothing: no request waits, or the oldest one waits for the client or has no limit.
std::optional<Duration> ClientConnection::time_waited() const {
  if (stream_.awaits_room()) return std::nullopt;
  const bool is_limited = replies_.empty() ? request_ && !is_finishing_
                                           : replies_.front().is_open && replies_.front().has_limit;
  if (!is_limited) return std::nullopt;
  return clock_.waited(session_.server->runtime->now(),
                       replies_.empty() ? received_at_ : replies_.front().arrived_at,
                       request_bytes() + (request_ ? request_->bytes : 0));
}

/// The timer is never cancelled, so a busy connection starts only a few in a second.
void ClientConnection::watch_time() {
  if (time_is_watched_ || overdue_ != nullptr) return;
  const std::optional<Duration> waited = time_waited();
  if (!waited) return;
  time_is_watched_ = true;
  const Duration limit = session_.server->options.answer_limit;
  if_open_after(std::clamp(limit - *waited, Duration{}, AnswerClock::kHeld), [this, limit] {
    time_is_watched_ = false;
    clock_.limit_to(session_.server->runtime->now());
    if (drop_if_reset()) return;
    time_waited() >= limit ? end_overdue_requests() : watch_time();
  });
}

/// True: the connection has ended.
bool ClientConnection::drop_if_reset() {
  if (time_waited() < AnswerClock::kHeld || !stream_->was_reset()) return false;
  session_.server->replica->withdraw(session_.id);
  end();
  return true;
}

void ClientConnection::end_overdue_requests() {
  receive_waiting_input();
  Replica& replica = *session_.server->replica;
  const Error why = wait_ == Wait::pause && replies_.empty()
                        ? refusal(Errc::deadline, "CLIENT PAUSE holds this command")
                        : replica.cause_of_delay();
  overdue_ = std::make_unique<Error>(why);
  if (in_flight(Route::write) + in_flight(Route::logged_read) > 0) replica.withdraw(session_.id);

  ++reads_given_up_;
  reads_.clear();
  reads_await_room_ = false;
  const std::uint64_t end = replies_.next_number();
  for (std::uint64_t number = replies_.first_number(); number < end; ++number) {
    const ExpectedReply& expected = replies_.at(number);
    const bool is_watch = expected.route == Route::server && expected.is_open && expected.has_limit;
    if (is_watch && (request_ || unread_bytes() > 0)) session_.watch_has_failed = true;
    if (is_watch || expected.route == Route::read) on_reply(number, fail(why));
  }
  if_open_after(AnswerClock::kWithdrawal, [this, end, detail = why.detail] {
    const Error unknown{.code = Errc::deadline, .outcome = Outcome::unknown, .detail = detail};
    for (std::uint64_t number = replies_.first_number(); number < end; ++number) {
      if (replies_.at(number).has_limit) on_reply(number, fail(unknown));
    }
  });
  handle_requests();
}

/// Requests in the socket may be as old as the overdue one.
void ClientConnection::receive_waiting_input() {
  if (is_finishing_) return;
  for (std::size_t before = SIZE_MAX;
       before != unread_bytes() && unread_bytes() < AnswerClock::kOrdinaryBytes;) {
    before = unread_bytes();
    receive();
  }
}

}  // namespace proa::server
