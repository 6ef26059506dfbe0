#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "proa/transport/streams/awaited_stream.hpp"
#include "proa/transport/streams/receive_buffer.hpp"
#include "server/redis/answer_clock.hpp"
#include "server/redis/combined_writes.hpp"
#include "server/redis/command_table.hpp"
#include "server/redis/outbox.hpp"
#include "server/redis/reply_queue.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// The connection of a Redis client. Replies leave in the order of the requests. A client sees its
/// own writes, and none that it sent after the read. So a read that follows unanswered writes is
/// ordered by the log, and a pipeline that mixes both goes to the replica as one batch. Other reads
/// need no entry of the log; they wait until those in the log are answered, and a write waits until
/// they are. If a few reads arrive together with the write, the log orders these too. Reads that
/// arrive while the replica has a batch of reads form the next batch. The limits of
/// RedisServerOptions, OpenWrites and LongWork stop it from handling more requests. After malformed
/// bytes the connection is closed, once the requests before them are answered. So it is when the
/// client has closed it, or only its sending half: what has arrived is carried out, unless
/// AnswerClock ends it. Threads: the loop.
class ClientConnection : public std::enable_shared_from_this<ClientConnection> {
 public:
  /// `closed` runs once, when the connection ends by itself.
  ClientConnection(Session session, std::unique_ptr<Stream> stream, Fn<void()> closed);

  void start() { await_bytes(); }
  /// Accepts no more requests, answers the accepted ones, then ends by itself.
  void finish();
  /// As finish(), but a client that does not read its replies soon loses them.
  void dismiss();
  /// Moves Session::active_at if the client has read from the buffer of the socket.
  void notice_slow_reading();
  void close();                         ///< at once; `closed` will not run
  void refuse(std::string_view error);  ///< sends the error, then ends
  void end_pause() { flush_later(); }   ///< after a change of ServerContext::pause

  const Session& session() const { return session_; }
  std::size_t unread_bytes() const { return received_.unread_bytes(); }
  std::size_t unsent_bytes() const { return outbox_.bytes(); }
  std::size_t request_bytes() const { return replies_.request_bytes(); }  ///< of unanswered ones
  /// Bytes of requests and replies that this connection holds.
  std::size_t memory() const;
  std::size_t unanswered() const;
  /// A request is unanswered, and not because the client has to read first.
  bool awaits_answer() const {
    return awaits_share_ || waits_to_receive_ || waits_to_handle_ || waits_to_send_ ||
           (flush_is_scheduled_ && !is_finishing_) ||
           unanswered() > (reads_await_room_ ? reads_.size() : 0);
  }
  bool is_finishing() const { return is_finishing_; }
  /// A request waits for the end of CLIENT PAUSE.
  bool awaits_pause_end() const { return wait_ == Wait::pause; }

 private:
  /// What the next request waits for.
  enum class Wait : std::uint8_t { nothing, room, reads, replies, pause, other_clients };
  enum class MemoryWait : std::uint8_t { none, open, in_vain };

  // Each `bool` function below returns false if the request has to wait; it is then handled again.
  void await_bytes();
  void on_readable();
  void receive();
  void handle_requests();
  bool handle_next_request();
  bool await_rest();
  bool handle(const resp::Request& request);
  bool run(const CommandSpec& command, Arguments arguments);
  bool wait_for(Wait what);
  bool wait_is_over() const;
  bool has_room() const;
  bool may_need_log(const CommandSpec& command) const;
  bool wait_for_share();
  bool is_paused(const CommandSpec& command) const;
  bool lacks_memory(const CommandSpec& command) const;
  std::string refusal_of(const CommandSpec& command) const;
  void refuse_command(const std::string& error, const CommandSpec* command = nullptr);
  void refuse_malformed(const Error& error);
  void refuse_http();
  void run_local(LocalCommand command, Arguments arguments);
  std::size_t& in_flight(Route route) { return in_flight_[static_cast<std::size_t>(route)]; }
  std::size_t in_flight(Route route) const { return in_flight_[static_cast<std::size_t>(route)]; }
  bool add_to_batch(DataRequest request, ExpectedReply expected);
  void allow_giving_back(Read& read);
  void submit_batches();

  // In client_writes.cpp.
  std::size_t padding_of(const DataRequest& request) const;
  bool has_memory_for_upload();
  bool awaits_memory(bool is_short);
  void add_write(const SharedBytes& entry, std::optional<kv::MemoryNeed> need, Route route,
                 ExpectedReply expected);
  std::optional<CombinedWrites::Size> size_if_combined(const DataRequest& request,
                                                       std::size_t bytes) const;
  /// Takes the arguments of request_.
  void combine(DataRequest&& request, CombinedWrites::Size needed, Route route,
               ExpectedReply expected);
  void move_reads_to_log();
  void end_combining();
  void begin_write(const ExpectedReply& expected);
  void end_write(const ExpectedReply& expected, const Result<kv::Reply>& reply);

  // In client_transaction.cpp.
  void queue_in_transaction(const CommandSpec& command);  ///< takes the arguments of request_
  void reply_before_exec(std::string text);
  bool control_transaction(TransactionControl command, Arguments arguments);
  bool execute_transaction();
  bool may_execute_as_mget() const;
  bool execute_as_mget();
  ExpectedReply expected_reply_to_exec() const;
  void end_transaction();
  void reply_to_transaction(std::uint64_t number, kv::Reply reply, bool from_log);
  struct Completing;
  void complete(Completing rest);
  void complete_later(Completing rest);
  std::string run_queued(const QueuedCommand& queued);
  void watch(Arguments arguments);
  void refuse_watch(std::string_view error);
  bool has_further_input();
  struct Watching;
  void read_next_watched(const std::shared_ptr<Watching>& watching);
  void on_watched(const std::shared_ptr<Watching>& watching, std::size_t position,
                  Result<kv::Reply> reply);

  // In client_replies.cpp.
  void reply_error(std::string_view text);
  void reply_encoded(std::string text);
  ExpectedReply expected_reply() const;
  ReplyDone await_reply(Route route, ExpectedReply expected);
  void on_reply(std::uint64_t number, Result<kv::Reply> reply);
  void flush_later();
  void flush();
  bool is_done() const { return is_finishing_ && replies_.empty() && outbox_.empty(); }
  void write_replies();
  void count_memory();

  // In client_failures.cpp.
  void note_failure(std::uint64_t number, const Error& error);
  std::optional<Error> refusal_of_batches();
  bool has_waiting_requests();
  void follow_failures();
  bool has_unrefused_write();

  // In client_deadline.cpp.
  std::optional<Duration> time_waited() const;
  void watch_time();
  bool drop_if_reset();
  void end_overdue_requests();
  void receive_waiting_input();

  // In client_long_work.cpp.
  static constexpr std::size_t kLongReplyBytes = std::size_t{32} << 10;
  bool may_begin(bool ClientConnection::* waits, void (ClientConnection::*resume)());
  static bool is_long(const Transaction& transaction);
  bool may_receive();
  bool may_handle(const CommandSpec* command);
  bool may_send();

  // In client_pipeline.cpp.
  bool replies_await_room() const;
  bool may_store_short_replies() const;
  bool may_store_requests() const;
  void store_requests_if_unread();
  void watch_silence();
  void warn_if_silent_since(Instant active_at);

  // In client_closing.cpp.
  void if_open_after(Duration time, Fn<void()> task);
  bool discard_input();
  void end_once_delivered(Instant written_at);
  void log_end(const Error& error) const;
  void end();

  Session session_;
  AwaitedStream stream_;
  Fn<void()> closed_;

  ReceiveBuffer received_;
  resp::RequestParser parser_;
  std::optional<resp::Request> request_ = {};  ///< parsed and not yet handled
  std::vector<Write> writes_ = {};             ///< the next batch
  CombinedWrites combined_ = {};               ///< they follow writes_
  std::vector<Read> reads_ = {};               ///< the next batch
  std::array<std::size_t, 4> in_flight_ = {};  ///< number of unanswered requests by Route
  bool reads_await_room_ = false;              ///< the replica has given reads_ back
  bool had_long_reply_ = false;                ///< see move_reads_to_log()
  bool runs_alone_ = false;                    ///< the last request is answered before the next

  ReplyQueue replies_ = {};
  Outbox outbox_ = {};
  std::size_t counted_bytes_ = 0;      ///< part of ServerContext::client_bytes
  std::size_t upload_bytes_ = 0;       ///< announced by the request that is arriving
  std::size_t undelivered_bytes_ = 0;  ///< in the socket; see notice_slow_reading()

  Wait wait_ = Wait::nothing;
  MemoryWait memory_wait_ = MemoryWait::none;  ///< see awaits_memory()
  const CommandSpec* paused_ = nullptr;        ///< the command that waits, with Wait::pause
  bool is_finishing_ = false;                  ///< see finish()
  bool is_dismissed_ = false;                  ///< see dismiss()
  bool input_ended_ = false;                   ///< no more bytes arrive
  bool client_is_gone_ = false;                ///< replies cannot be sent and are dropped
  bool reads_slowly_ = false;                  ///< see notice_slow_reading()
  bool flush_is_scheduled_ = false;
  bool silence_is_watched_ = false;  ///< or was logged; see watch_silence()

  std::uint64_t pipeline_start_ = 0;       ///< number of the first reply since all were answered
  bool first_has_failed_ = false;          ///< that reply is an error that has not left yet
  std::unique_ptr<Error> no_leader_ = {};  ///< of a command that further requests waited behind

  AnswerClock clock_ = {};
  Instant received_at_ = {};  ///< of request_ and the unread bytes
  bool time_is_watched_ = false;
  bool awaited_room_ = false;            ///< the last write to the socket has left replies
  std::unique_ptr<Error> overdue_ = {};  ///< the refusal for all requests that are received
  std::uint64_t reads_given_up_ = 0;     ///< how often; the replica may still have those reads

  bool awaits_delivery_ = false;     ///< see end_once_delivered()
  std::size_t discarded_bytes_ = 0;  ///< input since finish()
  Instant sends_until_ = {};         ///< more of a long pipeline is expected until then

  OpenWrites::Amount open_writes_ = {};  ///< part of ServerContext::open_writes
  bool awaits_share_ = false;            ///< in OpenWrites
  std::size_t share_bytes_ = 0;          ///< left of its share, while OpenWrites resumes it

  // In LongWork.
  bool waits_to_receive_ = false;
  bool waits_to_handle_ = false;
  bool waits_to_send_ = false;
  bool receives_much_ = false;  ///< the next receive is long work
  std::size_t step_bytes_ = 0;  ///< of requests for which LongWork was not asked yet
};

}  // namespace proa::server
