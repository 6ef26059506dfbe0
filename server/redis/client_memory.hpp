#pragma once

#include <cstddef>
#include <cstdint>

#include "server/redis/client_batch.hpp"
#include "server/redis/outbox.hpp"
#include "server/redis/reply_order.hpp"
#include "server/redis/request_reader.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// Counts the requests and replies that a connection holds, and tells whether it may take more.
///
/// Many clients send a whole pipeline before they read. If the connection took no more requests at
/// its limit for unread replies, both sides would wait for ever. So it stores what needs less
/// memory: the replies while they are short, and otherwise the requests. Threads: the loop.
class ClientMemory {
 public:
  ClientMemory(Session& session, RequestReader& reader, const ClientBatch& batch,
               const ReplyOrder& order, const Outbox& outbox)
      : session_(session), reader_(reader), batch_(batch), order_(order), outbox_(outbox) {}

  std::size_t bytes() const;
  void count();  ///< in ServerMemory
  void close();

  /// No further request is handled while so many bytes of replies wait.
  std::size_t unsent_bytes_max() const;
  void on_all_sent() { sent_end_ = reader_.parsed_end(); }
  bool may_store_requests() const;
  /// Logs once if the client stays silent while may_store_requests() is false.
  void watch_silence();

  /// For a request that is incomplete. A large one counts as soon as it has announced its length.
  bool may_receive_announced();
  void on_request_complete() { announced_bytes_ = 0; }

 private:
  void warn_if_silent_since(Instant active_at);

  Session& session_;
  RequestReader& reader_;
  const ClientBatch& batch_;
  const ReplyOrder& order_;
  const Outbox& outbox_;

  std::size_t counted_bytes_ = 0;
  std::size_t announced_bytes_ = 0;
  std::uint64_t sent_end_ = 0;       ///< of the requests when the outbox was last empty
  bool silence_is_watched_ = false;  ///< or was logged
};

}  // namespace proa::server
