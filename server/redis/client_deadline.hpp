#pragma once

#include <optional>

#include "proa/transport/streams/awaited_stream.hpp"
#include "server/redis/answer_clock.hpp"
#include "server/redis/batch_runner.hpp"

namespace proa::server {

/// A client that gets no reply in time sends its write again. So when the oldest request of a
/// connection is overdue by AnswerClock, all its requests end. Reads are refused, and so are the
/// writes that have not left this server. The other writes have an unknown outcome. Threads: the
/// loop.
class ClientDeadline {
 public:
  ClientDeadline(Session& session, AwaitedStream& stream, const RequestReader& reader,
                 const ClientBatch& batch, BatchRunner& runner, AnswerClock& clock)
      : session_(session),
        stream_(stream),
        reader_(reader),
        batch_(batch),
        runner_(runner),
        clock_(clock) {}

  void watch();  ///< after each change of the connection
  /// Ends the connection if it was reset while this server held its requests. True: it has.
  bool drop_if_reset();

 private:
  std::optional<Duration> time_waited() const;
  void check();

  Session& session_;
  AwaitedStream& stream_;
  const RequestReader& reader_;
  const ClientBatch& batch_;
  BatchRunner& runner_;
  AnswerClock& clock_;
  bool has_timer_ = false;
};

}  // namespace proa::server
