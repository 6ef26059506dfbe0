#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <utility>

#include "proa/port/call_port.hpp"
#include "proa/port/response_codec.hpp"
#include "proa/port/runtime.hpp"

namespace proa {

/// Encodes the responses to forwarded commands and gives them to their calls, in order for each
/// connection. One round of small commands can have gigabytes of responses, and the heartbeats must
/// leave in time. So whenever it has encoded kBytesPerTurn, further responses wait for the end of a
/// turn. Each connection then gets as much in a turn. While it has as much unsent, its responses
/// wait too: they may share their memory with the state machine, unlike their encoding. A
/// connection has at most CallOptions::open_calls_max responses that wait. Threads: the loop.
class ResponseSender : public std::enable_shared_from_this<ResponseSender> {
 public:
  using Connection = std::weak_ptr<UnsentAnswers>;
  static constexpr std::size_t kBytesPerTurn = std::size_t{8} << 20;

  /// Once `node` has ended, a call that still waits fails when it is its turn, without the codec.
  ResponseSender(std::weak_ptr<Runtime> runtime, std::shared_ptr<ResponseCodec> codec,
                 std::weak_ptr<const void> node)
      : runtime_(std::move(runtime)), codec_(std::move(codec)), node_(std::move(node)) {}

  ResponseCodec& codec() const { return *codec_; }
  /// Without `connection`, the calls count as those of one connection that sends at once.
  void send(const Connection& connection, Result<Applied> applied, CallPort::Respond respond);

 private:
  struct Waiting {
    Result<Applied> applied;
    CallPort::Respond respond = {};
  };
  struct Queue {
    Connection connection = {};
    std::deque<Waiting> waiting = {};
  };

  Result<SharedBytes> encode(const Result<Applied>& applied);
  bool waits_for(const Connection& connection);
  void go_on_later();
  void send_waiting();

  std::weak_ptr<Runtime> runtime_;
  std::shared_ptr<ResponseCodec> codec_;
  std::weak_ptr<const void> node_;
  std::list<Queue> queues_ = {};   ///< none is empty
  std::size_t encoded_bytes_ = 0;  ///< kBytesPerTurn or more: send_waiting() is to come
  bool will_go_on_ = false;
};

}  // namespace proa
