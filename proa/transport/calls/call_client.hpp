#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "proa/port/call_port.hpp"
#include "proa/port/runtime.hpp"
#include "proa/port/stream_layer.hpp"
#include "proa/transport/call_options.hpp"

namespace proa {

class CallOutbound;

/// Calls one server in Proa's own protocol (call_frames.hpp) over one connection. The first call
/// dials, and so does the first one after the connection broke. Answers come in any order. After a
/// failed dial there is a pause, during which calls fail at once with the same error.
///
/// Errors, besides those that the server returns: busy (too many open calls or unsent bytes),
/// peer_unreachable, unsupported_protocol (the server closed and has never sent a hello, as
/// hashicorp/raft does, or there is no common version), protocol_error, deadline. Error::outcome is
/// not_executed if the request was not sent. Threads: the loop.
class CallClient final : public CallPeer {
 public:
  CallClient(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
             ServerAddress to, CallOptions options);
  ~CallClient() override;  ///< every open call fails at once
  CallClient(const CallClient&) = delete;
  CallClient& operator=(const CallClient&) = delete;

  /// `done` runs exactly once, on the loop, never inside this call; with `deadline` after `limit`.
  void call(std::uint8_t kind, SharedBytes body, Duration limit, Done done) override;
  /// The hello of the server; nothing without a connection.
  std::optional<CallHello> hello() const;
  bool is_greeted() const override { return hello().has_value(); }

 private:
  std::shared_ptr<CallOutbound> outbound_;
};

}  // namespace proa
