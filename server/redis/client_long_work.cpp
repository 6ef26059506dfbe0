#include <algorithm>
#include <array>
#include <string_view>

#include "server/redis/client_connection.hpp"

// Which work of a connection is long, and so waits for LongWork. A connection with only a few small
// requests and replies at a time never waits.

namespace proa::server {

namespace {
/// Of one request, or of several in a row.
constexpr std::size_t kLongRequestBytes = std::size_t{1} << 10;
/// Commands without keys in a transaction. One commit may answer thousands of transactions.
constexpr std::size_t kFewLocalCommands = 2;

/// These look at all commands, settings or clients, however short the request is.
bool may_be_slow(const CommandSpec& command) {
  if (std::holds_alternative<DataCommand>(command.run)) return false;
  constexpr std::array<std::string_view, 7> kPrefixes{
      "client|kill", "client|list", "client|pause", "client|unpause", "command", "config", "info"};
  return std::ranges::any_of(
      kPrefixes, [&](std::string_view prefix) { return command.name.starts_with(prefix); });
}
}  // namespace

/// False: `resume` runs in a later turn.
bool ClientConnection::may_begin(bool ClientConnection::* waits,
                                 void (ClientConnection::*resume)()) {
  if (this->*waits) return false;
  LongWork& work = *session_.server->long_work;
  if (work.may_begin()) return true;
  this->*waits = true;
  work.wait([weak = weak_from_this(), waits, resume] {
    const auto self = weak.lock();
    if (self == nullptr || !self->stream_.is_open()) return;
    *self.*waits = false;
    (*self.*resume)();
  });
  return false;
}

bool ClientConnection::is_long(const Transaction& transaction) {
  if (transaction.bytes >= kLongRequestBytes) return true;
  std::size_t local = 0;
  for (const QueuedCommand& queued : transaction.commands) {
    if (std::holds_alternative<DataCommand>(queued.command->run)) continue;
    if (++local > kFewLocalCommands || may_be_slow(*queued.command)) return true;
  }
  return false;
}

bool ClientConnection::may_receive() {
  return !receives_much_ ||
         may_begin(&ClientConnection::waits_to_receive_, &ClientConnection::on_readable);
}

bool ClientConnection::may_handle(const CommandSpec* command) {
  // OpenWrites limits the time of the writes that it resumes. A write that had to be first in both
  // queues at the same moment could wait for ever.
  if (share_bytes_ > 0 && command != nullptr && may_need_log(*command)) {
    share_bytes_ -= std::min(share_bytes_, request_->bytes);
    return true;
  }
  step_bytes_ += request_->bytes;
  bool is_slow = command != nullptr && may_be_slow(*command);
  if (session_.transaction && command != nullptr && command->name == "exec") {
    step_bytes_ += session_.transaction->bytes + session_.watched_bytes;
    is_slow = is_long(*session_.transaction);
  }
  if (!is_slow && step_bytes_ < kLongRequestBytes) return true;
  step_bytes_ = 0;
  return may_begin(&ClientConnection::waits_to_handle_, &ClientConnection::handle_requests);
}

bool ClientConnection::may_send() {
  return outbox_.bytes() < kLongReplyBytes ||
         may_begin(&ClientConnection::waits_to_send_, &ClientConnection::flush);
}

}  // namespace proa::server
