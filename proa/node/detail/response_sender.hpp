#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "proa/port/call_port.hpp"
#include "proa/port/response_codec.hpp"
#include "proa/port/runtime.hpp"

namespace proa {

/// Encodes the responses to forwarded commands and gives them to their calls, in order for each
/// follower. One round of small commands can have gigabytes of responses, and the heartbeats must
/// leave in time. So whenever it has encoded kBytesPerTurn, further responses wait for the end of a
/// turn. Each follower then gets as much in a turn. A connection has at most
/// CallOptions::open_calls_max responses that wait. Threads: the loop.
class ResponseSender : public std::enable_shared_from_this<ResponseSender> {
 public:
  static constexpr std::size_t kBytesPerTurn = std::size_t{8} << 20;

  /// Once `node` has ended, the calls that still wait fail and the codec is not used for them.
  ResponseSender(std::weak_ptr<Runtime> runtime, std::shared_ptr<ResponseCodec> codec,
                 std::weak_ptr<const void> node)
      : runtime_(std::move(runtime)), codec_(std::move(codec)), node_(std::move(node)) {}

  ResponseCodec& codec() const { return *codec_; }
  /// `follower`: its FollowerSession::session.
  void send(std::uint64_t follower, Result<Applied> applied, CallPort::Respond respond);

 private:
  struct Waiting {
    Result<Applied> applied;
    CallPort::Respond respond = {};
  };

  Result<SharedBytes> encode(const Result<Applied>& applied);
  void go_on_later();
  void send_waiting();

  std::weak_ptr<Runtime> runtime_;
  std::shared_ptr<ResponseCodec> codec_;
  std::weak_ptr<const void> node_;
  std::map<std::uint64_t, std::deque<Waiting>> waiting_ = {};  ///< by follower
  std::size_t encoded_bytes_ = 0;  ///< kBytesPerTurn or more: send_waiting() is to come
};

}  // namespace proa
