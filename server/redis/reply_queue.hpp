#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "server/redis/outbox.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// The replies to the commands of a transaction. std::string: already encoded.
using TransactionReplies = std::vector<std::variant<kv::StepReply, std::string>>;

/// How much of a reply is in the outbox.
struct ReplyProgress {
  std::size_t steps = 0;   ///< of a transaction
  std::size_t values = 0;  ///< of the reply, or of its next step
};

/// Who answers a request, and how the replica gets it.
enum class Route : std::uint8_t {
  write,
  logged_read,  ///< as an entry of the log
  read,
  server  ///< by this server
};

/// The place of a request's reply among those of its connection.
struct ExpectedReply {
  /// std::monostate: not known yet. std::string: already encoded.
  std::variant<std::monostate, kv::Reply, std::string, TransactionReplies> reply = {};
  /// When the request was sent; HELLO may have changed it since.
  resp::Protocol protocol = resp::Protocol::resp2;
  Route route = Route::server;
  std::size_t request_bytes = 0;
  std::size_t padding_bytes = 0;  ///< see ClientConnection::padding_of()
  Instant arrived_at = {};
  bool is_open = false;          ///< it waits for ClientConnection::on_reply
  bool has_limit = true;         ///< of AnswerClock
  bool is_silent = false;        ///< it is not sent
  bool shares_values = false;    ///< with the store, so it needs no memory for them
  std::uint16_t held_bytes = 0;  ///< see ReplyQueue::holds_back()
  std::size_t reply_bytes = 0;   ///< see ReplyQueue::count()
  std::unique_ptr<Transaction> transaction = {};  ///< of EXEC
};

/// The replies of a connection that are not yet encoded, in the order of its requests. Threads: the
/// loop.
class ReplyQueue {
 public:
  /// Returns the number of the reply.
  std::uint64_t add(ExpectedReply expected);
  ExpectedReply& at(std::uint64_t number);
  /// Adds the bytes to reply_bytes() until `expected` leaves the queue.
  void count(ExpectedReply& expected, std::size_t bytes);
  /// Moves known replies to the outbox until it counts `bytes_max`, also in the middle of an array.
  /// The other values stay shared with the store.
  void move_to(Outbox& outbox, std::size_t bytes_max);
  void drop_known();  ///< instead of move_to(), if replies cannot be sent

  bool empty() const { return replies_.empty(); }
  std::size_t size() const { return replies_.size(); }
  const ExpectedReply& front() const { return replies_.front(); }
  std::uint64_t first_number() const { return first_; }
  bool is_open(std::uint64_t number) { return number >= first_ && at(number).is_open; }
  std::uint64_t next_number() const { return first_ + size(); }  ///< for add()
  bool is_next_known() const;
  /// The next reply is not known, and the outbox has at most its `held_bytes`. These wait for it,
  /// so that all leave in one write.
  bool holds_back(const Outbox& outbox) const;
  std::size_t request_bytes() const { return request_bytes_; }  ///< of all requests in the queue
  std::size_t padding_bytes() const { return padding_bytes_; }
  std::size_t reply_bytes() const { return reply_bytes_; }

 private:
  void pop();

  std::deque<ExpectedReply> replies_ = {};
  std::uint64_t first_ = 0;      ///< number of replies_.front()
  ReplyProgress progress_ = {};  ///< of replies_.front()
  std::size_t request_bytes_ = 0;
  std::size_t padding_bytes_ = 0;
  std::size_t reply_bytes_ = 0;
};

}  // namespace proa::server
