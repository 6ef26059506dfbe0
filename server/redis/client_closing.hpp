#pragma once

#include <cstddef>

#include "proa/transport/streams/awaited_stream.hpp"
#include "server/redis/outbox.hpp"
#include "server/redis/request_reader.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// The end of a connection. Linux resets a closed socket that has or gets input, and drops the
/// replies that it has not delivered. So a connection that finishes discards its input, and stays
/// open until the client's machine has acknowledged the replies. Threads: the loop.
class ClientClosing {
 public:
  ClientClosing(Session& session, AwaitedStream& stream, RequestReader& reader,
                const Outbox& outbox)
      : session_(session), stream_(stream), reader_(reader), outbox_(outbox) {}

  /// False: no input was waiting.
  bool discard_input();
  /// Call it when the stream has taken the last reply.
  void end_once_delivered();
  /// Ends the connection soon, also if the client does not read its replies.
  void set_limit();

 private:
  void check_delivery(Instant written_at);

  Session& session_;
  AwaitedStream& stream_;
  RequestReader& reader_;
  const Outbox& outbox_;
  Instant sends_until_ = {};  ///< more of a long pipeline is expected until then
  bool awaits_delivery_ = false;
  bool has_limit_ = false;
};

}  // namespace proa::server
