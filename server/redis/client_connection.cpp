#include "server/redis/client_connection.hpp"

#include <algorithm>
#include <utility>

#include "server/redis/users.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

namespace {
/// While a batch is under way, so much is received for each request that the next one may have.
constexpr std::size_t kBytesAheadPerRequest = 256;
}  // namespace

ClientConnection::ClientConnection(Session session, std::unique_ptr<Stream> stream,
                                   Fn<void()> closed)
    : session_(std::move(session)), stream_(std::move(stream)), closed_(std::move(closed)) {
  session_.connection = this;
}

void ClientConnection::await_bytes() {
  stream_.await_bytes<&ClientConnection::on_readable>(weak_from_this());
}

void ClientConnection::on_readable() {
  if (reader_.discards()) {
    closing_.discard_input();
    return flush_later();
  }
  if (reader_.receives_much() &&
      !may_begin_long_work(waits_to_receive_, &ClientConnection::on_readable)) {
    return;
  }
  if (!batch_.has_open_requests() && !reader_.has_request() && unread_bytes() == 0)
    reader_.begin_pipeline();
  reader_.receive();
  if (reader_.has_ended() && deadline_.drop_if_reset()) return;
  go_on();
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
  if (is_disconnected_) return end();
  if (runner_.has_answer() && (!runner_.answer_is_long_work() ||
                               may_begin_long_work(waits_to_answer_, &ClientConnection::flush))) {
    runner_.pass_answer();
  }
  const bool may_write = !outbox_.empty() && !stream_.awaits_room() &&
                         (outbox_.bytes() < LongWork::kReplyBytes ||
                          may_begin_long_work(waits_to_send_, &ClientConnection::flush));
  if (may_write) write_replies();
  go_on();
}

void ClientConnection::write_replies() {
  const std::size_t before = outbox_.bytes();
  if (const auto written = outbox_.write_to(*stream_); !written) {
    session_.server->log(LogLevel::debug, "client " + session_.remote +
                                              " has disconnected: " + written.error().detail);
  }
  if (!outbox_.is_broken()) session_.server->counters.output_bytes += before - outbox_.bytes();
  const Instant now = session_.server->runtime->now();
  if (std::exchange(awaited_room_, !outbox_.empty()) || before >= LongWork::kReplyBytes)
    clock_.restart(now);
  clock_.limit_to(now);
  if (outbox_.bytes() < before) session_.active_at = now;
  if (outbox_.empty()) return memory_.on_all_sent();
  stream_.await_room<&ClientConnection::flush>(weak_from_this());
}

/// Does all that is possible without a write to the socket, and arranges what comes next.
void ClientConnection::go_on() {
  if (session_.quits) finish();
  if (!batch_.has_open_requests()) form_batch();
  if (!batch_.has_open_requests()) order_.pass_known();
  if (runner_.has_part_to_send() && outbox_.bytes() < memory_.unsent_bytes_max()) runner_.send();
  if (reader_.has_ended() || reader_.discards() || outbox_.is_broken())
    runner_.abandon_late_reply();
  // Thousands of clients may be idle. Open commands share the buffer; each would keep a new one.
  if (!batch_.has_open_requests() && !session_.transaction) reader_.shrink();
  memory_.count();
  deadline_.watch();
  await_input();
  const bool has_work = (runner_.has_answer() && !waits_to_answer_) ||
                        (!outbox_.empty() && !stream_.awaits_room() && !waits_to_send_);
  if (has_work) return flush_later();
  if (is_finishing_ && !batch_.has_open_requests() && outbox_.empty())
    closing_.end_once_delivered();
}

/// Of the next batch.
std::size_t ClientConnection::requests_max() const {
  const ServerContext& server = *session_.server;
  return std::min(server.options.commands_in_flight_max, server.open_batches->share());
}

void ClientConnection::form_batch() {
  is_paused_ = false;
  needs_bytes_ = !reader_.has_request() && unread_bytes() == 0;
  if (is_finishing_ || (needs_bytes_ && !reader_.has_ended() && !reader_.discards())) return;
  if (session_.awaits_users) return;
  ServerContext& server = *session_.server;
  session_.users_version = server.users->version();
  memory_.count();
  server.memory.check(*server.replica, server.runtime->now());
  step_bytes_ = unread_bytes();  // a pipeline waits as a whole, so that it stays one batch
  for (std::size_t left = requests_max(); left > 0; --left) {
    if (outbox_.bytes() + batch_.reply_bytes() >= memory_.unsent_bytes_max()) {
      if (reader_.discards() && stream_.awaits_room()) finish();
      return;
    }
    if (!handle_next_request()) return;
    if (session_.quits) return finish();
    if (batch_.is_sealed() || is_finishing_) return;
  }
  if (!batch_.has_open_requests()) flush_later();
}

/// False: the request has to wait.
bool ClientConnection::handle_next_request() {
  const auto next = reader_.peek();
  if (!next) {
    const std::string& detail = next.error().detail;
    session_.server->log(LogLevel::warn, "client " + session_.remote + " is closed: " + detail);
    refuse("ERR " + detail);
    return false;
  }
  if (*next == nullptr) return on_incomplete_request();
  memory_.on_request_complete();
  if (runner_.has_refusal() && !runner_.refuses_next()) {
    if (batch_.has_open_requests()) return false;
    runner_.end_refusal();
  }
  const resp::Request& request = **next;
  const ChosenCommand chosen =
      request.arguments.empty() ? ChosenCommand{} : choose_command(request.arguments);
  if (!may_handle(request, chosen)) return false;
  const Dispatcher::Outcome outcome = dispatcher_.handle(request, chosen, runner_.has_refusal());
  is_paused_ = outcome == Dispatcher::Outcome::paused;
  if (is_paused_ && reader_.discards()) finish();
  if (outcome != Dispatcher::Outcome::handled) return false;
  reader_.pop();
  return true;
}

/// True: the request is skipped.
bool ClientConnection::on_incomplete_request() {
  if (batch_.has_open_requests()) return false;  // they may free memory
  if (reader_.has_ended() || reader_.discards()) {
    finish();
    return false;
  }
  needs_bytes_ = memory_.may_receive_announced();
  if (!needs_bytes_) reader_.skip_announced(kOutOfMemory);
  return !needs_bytes_;
}

bool ClientConnection::may_handle(const resp::Request& request, const ChosenCommand& chosen) {
  step_bytes_ += request.bytes + dispatcher_.queued_bytes_of(chosen);
  if (!chosen.has(kSlow) && step_bytes_ < LongWork::kRequestBytes) return true;
  step_bytes_ = 0;
  return may_begin_long_work(waits_to_handle_, &ClientConnection::go_on);
}

/// False: `resume` runs in a later turn.
bool ClientConnection::may_begin_long_work(bool& waits, Step resume) {
  if (waits) return false;
  LongWork& work = *session_.server->long_work;
  if (work.may_begin()) return true;
  waits = true;
  work.wait([weak = weak_from_this(), &waits, resume] {
    const auto self = weak.lock();
    if (self == nullptr || !self->stream_.is_open()) return;
    waits = false;
    (*self.*resume)();
  });
  return false;
}

void ClientConnection::await_input() {
  if (reader_.has_ended() || waits_to_receive_) return;
  if (reader_.discards() || needs_bytes_) return await_bytes();
  if (session_.needs_login) return;
  if (runner_.waits_without_deadline()) {
    if (memory_.may_store_requests()) await_bytes();  // to see when the client closes
  } else if (stream_.awaits_room() && outbox_.bytes() >= memory_.unsent_bytes_max()) {
    memory_.may_store_requests() ? await_bytes() : memory_.watch_silence();
  } else if (batch_.has_open_requests()) {
    const std::size_t ahead =
        std::min(kBytesAheadPerRequest * requests_max(), ClientBatch::kBytesMax);
    if (unread_bytes() < ahead) await_bytes();
  }
}

void ClientConnection::push(const SharedBytes& encoded) {
  if (is_finishing_) return;
  const bool is_behind = batch_.reply_bytes() > 0 || order_.pushed_bytes() > 0 ||
                         (batch_.has_open_requests() && !runner_.waits_for_late_reply());
  is_behind ? order_.push_behind(encoded) : outbox_.add(encoded);
  flush_later();
}

bool ClientConnection::awaits_answer() const {
  return waits_to_receive_ || waits_to_handle_ || waits_to_send_ || runner_.is_waiting() ||
         runner_.has_answer() || (flush_is_scheduled_ && !is_finishing_);
}

void ClientConnection::notice_slow_reading() {
  if (outbox_.was_read_slowly(*stream_)) session_.active_at = session_.server->runtime->now();
}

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

void ClientConnection::drain() {
  reader_.discard_input();
  flush_later();
}

void ClientConnection::finish() {
  is_finishing_ = true;
  reader_.discard_input();
}

void ClientConnection::dismiss() {
  finish();
  closing_.set_limit();
  flush_later();
}

void ClientConnection::refuse(std::string_view error) {
  dispatcher_.reply_error(error);
  finish();
  flush_later();
}

void ClientConnection::disconnect() {
  is_disconnected_ = true;
  finish();
  flush_later();
}

void ClientConnection::close() {
  if (!stream_.is_open()) return;
  stream_.close();
  is_finishing_ = true;
  closed_ = {};
  runner_.close();
  memory_.close();
  for (const auto& observer : session_.server->observers)
    observer->on_close(session_);
}

void ClientConnection::end() {
  const auto self = shared_from_this();
  Fn<void()> closed = std::exchange(closed_, {});
  close();
  if (closed) closed();
}

}  // namespace proa::server
