#include <algorithm>
#include <utility>

#include "server/redis/client_connection.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/query_in_log.hpp"
#include "server/replica/memory_budget.hpp"

// The replies of a connection, from the replica to the socket.

namespace proa::server {

ExpectedReply ClientConnection::expected_reply() const {
  return {.protocol = session_.protocol,
          .request_bytes = request_ ? request_->bytes : 0,
          .arrived_at = received_at_,
          .is_silent = session_.is_silent()};
}

ReplyDone ClientConnection::await_reply(Route route, ExpectedReply expected) {
  ++in_flight(route);
  expected.route = route;
  expected.is_open = true;
  const std::uint64_t number = replies_.add(std::move(expected));
  return [weak = weak_from_this(), number](Result<kv::Reply> reply) {
    if (const auto self = weak.lock()) self->on_reply(number, std::move(reply));
  };
}

void ClientConnection::reply_error(std::string_view text) {
  std::string encoded;
  resp::ReplyWriter{session_.protocol, encoded}.error(text);
  ++session_.server->counters.error_replies;
  reply_encoded(std::move(encoded));
}

void ClientConnection::reply_encoded(std::string text) {
  ExpectedReply expected = expected_reply();
  if (replies_.empty()) {
    if (!expected.is_silent) outbox_.add(text);
    return;
  }
  expected.request_bytes = text.size();  // so that has_room() counts it
  expected.reply = std::move(text);
  replies_.add(std::move(expected));
}

void ClientConnection::on_reply(std::uint64_t number, Result<kv::Reply> reply) {
  if (!stream_.is_open() || !replies_.is_open(number)) return;
  ExpectedReply& expected = replies_.at(number);
  expected.is_open = false;
  if (reply) clock_.on_executed(expected.arrived_at);
  if (!expected.has_limit) clock_.restart(session_.server->runtime->now());
  const Route route = expected.route;
  PROA_ASSERT(in_flight(route) > 0);
  --in_flight(route);
  if (route == Route::write || route == Route::logged_read) end_write(expected, reply);
  if (!reply) note_failure(number, reply.error());
  kv::Reply answer =
      reply ? std::move(*reply)
            : kv::Reply{kv::Refusal{route == Route::write ? error_text_of_write(reply.error())
                                                          : error_text_of_read(reply.error())}};
  if (route == Route::logged_read) answer = reply_to_query(std::move(answer));
  if (std::holds_alternative<kv::Refusal>(answer)) ++session_.server->counters.error_replies;
  const std::size_t bytes = kv::encoded_bytes(answer);
  if (bytes >= kLongReplyBytes) had_long_reply_ = true;
  if (!expected.shares_values) replies_.count(expected, bytes);
  if (expected.transaction != nullptr) {
    reply_to_transaction(number, std::move(answer), true);
  } else {
    expected.reply = std::move(answer);
  }
  flush_later();
}

// At the end of a turn, so that all replies until then leave in one write.
void ClientConnection::flush_later() {
  if (std::exchange(flush_is_scheduled_, true)) return;
  session_.server->flushes->add([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->flush_is_scheduled_ = false;
    self->flush();
  });
}

void ClientConnection::flush() {
  if (!stream_.is_open()) return;
  if (first_has_failed_ || no_leader_ != nullptr) follow_failures();
  outbox_.exempt_short_replies(may_store_short_replies());
  const std::size_t unsent_max = session_.server->options.unsent_bytes_max;
  do {
    if (client_is_gone_) replies_.drop_known();
    replies_.move_to(outbox_, std::min(unsent_max, kLongReplyBytes));
    if (!may_send()) break;
    replies_.move_to(outbox_, unsent_max);
    if (stream_.awaits_room() || replies_.holds_back(outbox_)) break;
    write_replies();
    if (!outbox_.empty()) stream_.await_room<&ClientConnection::flush>(weak_from_this());
  } while (outbox_.empty() && replies_.is_next_known());
  // Thousands of clients may be idle. Open commands share the buffer; each would keep a new one.
  if (replies_.empty() && !session_.transaction) received_.shrink();
  count_memory();
  watch_time();
  if (!input_ended_) is_finishing_ ? await_bytes() : store_requests_if_unread();
  if (is_done()) {
    if (input_ended_) return end();
    if (!std::exchange(awaits_delivery_, true)) end_once_delivered(session_.server->runtime->now());
    return;
  }
  wait_is_over() ? handle_requests() : submit_batches();
}

void ClientConnection::write_replies() {
  if (outbox_.empty()) return;
  if (!client_is_gone_) {
    const std::size_t before = outbox_.bytes();
    const auto written = outbox_.write_to(*stream_);
    if (std::exchange(awaited_room_, !outbox_.empty()) || before >= kLongReplyBytes)
      clock_.restart(session_.server->runtime->now());
    if (outbox_.bytes() < before) {
      session_.active_at = session_.server->runtime->now();
      clock_.limit_to(session_.active_at);
      if (before >= kLongReplyBytes || !outbox_.empty()) {
        undelivered_bytes_ = stream_->unacknowledged_bytes();
      } else if (undelivered_bytes_ > 0) {
        undelivered_bytes_ += before;  // at most; asking would cost each reply a system call
      }
    }
    if (written) return;
    log_end(written.error());
    client_is_gone_ = true;
  }
  outbox_ = {};
}

std::size_t ClientConnection::memory() const {
  const std::size_t queued = session_.transaction ? session_.transaction->bytes : 0;
  const std::size_t parsed = request_ ? request_->bytes : 0;
  const std::size_t requests = parsed + queued + request_bytes();
  return std::max(unread_bytes(), upload_bytes_) + requests +
         copies_of_requests(upload_bytes_ + requests) + session_.watched_bytes +
         replies_.reply_bytes() + outbox_.bytes();
}

void ClientConnection::count_memory() {
  std::uint64_t& all = session_.server->client_bytes;
  all -= std::exchange(counted_bytes_, memory());
  all += counted_bytes_;
}

}  // namespace proa::server
