#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "proa/transport/streams/awaited_stream.hpp"
#include "server/redis/batch_runner.hpp"
#include "server/redis/client_batch.hpp"
#include "server/redis/client_closing.hpp"
#include "server/redis/client_deadline.hpp"
#include "server/redis/client_memory.hpp"
#include "server/redis/dispatcher.hpp"
#include "server/redis/outbox.hpp"
#include "server/redis/reply_order.hpp"
#include "server/redis/request_reader.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// The connection of a Redis client. It decides when each of its parts works:
///
///     RequestReader -> Dispatcher -> ClientBatch -> BatchRunner -> ReplyOrder -> Outbox
///
/// The requests that have arrived form one batch. Those that arrive while it is under way wait
/// unparsed, and form the next one. So a client sees its own writes, and none that it sent after
/// the read. ClientMemory, OpenBatches and LongWork limit what the connection takes.
///
/// After malformed bytes it is closed, once the requests before them are answered. So it is when
/// the client has closed it, or only its sending half: what has arrived is carried out, unless
/// ClientDeadline ends it. Threads: the loop.
class ClientConnection : public std::enable_shared_from_this<ClientConnection> {
 public:
  /// `closed` runs once, when the connection ends by itself.
  ClientConnection(Session session, std::unique_ptr<Stream> stream, Fn<void()> closed);
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  void start() { await_bytes(); }
  /// Receives nothing more, answers the requests that have arrived, then ends by itself.
  void drain();
  /// Handles no more requests, answers the open ones, then ends by itself. A client that does not
  /// read its replies soon loses them.
  void dismiss();
  void refuse(std::string_view error);  ///< sends the error, then ends
  /// Drops the unsent bytes and all later ones, and ends at the end of the turn.
  void disconnect();
  void end();    ///< at once; `closed` runs
  void close();  ///< at once; `closed` will not run

  /// Sends bytes that are no reply, behind the replies to the open requests. They pass a LateReply
  /// that is not given yet. The caller must limit unsent_bytes().
  void push(const SharedBytes& encoded);
  /// Looks at the end of the turn for work that has become possible.
  void flush_later();
  /// `task` also waits in FlushQueue, because the timers of thousands of clients may be due
  /// together.
  void if_open_after(Duration time, Fn<void()> task);
  /// Moves Session::active_at if the client has read from the buffer of the socket.
  void notice_slow_reading();

  Session& session() { return session_; }
  const Session& session() const { return session_; }
  const ClientBatch& batch() const { return batch_; }
  std::size_t unread_bytes() const { return reader_.unread_bytes(); }
  std::size_t unsent_bytes() const { return outbox_.bytes() + order_.pushed_bytes(); }
  std::size_t request_bytes() const { return batch_.request_bytes(); }  ///< of open ones
  std::size_t memory() const { return memory_.bytes(); }
  /// A request is unanswered, and not because the client has to read first.
  bool awaits_answer() const;
  bool awaits_pause_end() const { return is_paused_; }
  bool is_finishing() const { return is_finishing_; }

 private:
  using Step = void (ClientConnection::*)();

  void await_bytes();
  void on_readable();
  void flush();
  void write_replies();
  void go_on();
  std::size_t requests_max() const;
  void form_batch();
  bool handle_next_request();
  bool on_incomplete_request();
  bool may_handle(const resp::Request& request, const ChosenCommand& chosen);
  bool may_begin_long_work(bool& waits, Step resume);
  void await_input();
  void finish();

  Session session_;
  AwaitedStream stream_;
  Fn<void()> closed_;
  AnswerClock clock_ = {};
  RequestReader reader_{session_, stream_};
  ClientBatch batch_ = {};
  Outbox outbox_ = {};
  Dispatcher dispatcher_{session_, reader_, batch_};
  ReplyOrder order_{session_, reader_, batch_, outbox_};
  BatchRunner runner_{session_, reader_, batch_, order_, clock_};
  ClientMemory memory_{session_, reader_, batch_, order_, outbox_};
  ClientDeadline deadline_{session_, stream_, reader_, batch_, runner_, clock_};
  ClientClosing closing_{session_, stream_, reader_, outbox_};

  bool needs_bytes_ = false;  ///< the next request is incomplete
  bool is_paused_ = false;
  bool is_finishing_ = false;  ///< it handles no more requests
  bool is_disconnected_ = false;
  bool flush_is_scheduled_ = false;
  bool awaited_room_ = false;  ///< the last write to the socket has left replies

  // In LongWork.
  bool waits_to_receive_ = false;
  bool waits_to_handle_ = false;
  bool waits_to_answer_ = false;
  bool waits_to_send_ = false;
  std::size_t step_bytes_ = 0;  ///< of requests for which LongWork was not asked yet
};

}  // namespace proa::server
