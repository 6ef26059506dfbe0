#pragma once

#include <map>
#include <memory>

#include "proa/transport/calls/call_client.hpp"
#include "server/admin/call_kinds.hpp"

namespace proa::server {

/// Sends calls to the leader of a cluster. Any member will do as the first address: one that is not
/// the leader names it, and the call is sent there. Threads: the loop.
class LeaderCalls : public std::enable_shared_from_this<LeaderCalls> {
 public:
  LeaderCalls(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
              CallOptions options)
      : runtime_(std::move(runtime)), streams_(std::move(streams)), options_(std::move(options)) {}

  struct Call {
    CallKind kind = CallKind::status;
    SharedBytes body = {};
    Duration limit = std::chrono::seconds{5};  ///< for each server that is asked
  };
  /// `done` runs once, on the loop, never inside this call. Errors: those of CallClient and of the
  /// call; not_leader, if no server named a leader that accepts the call.
  void call(const ServerAddress& first, Call call, CallClient::Done done);

 private:
  void call_at(const ServerAddress& address, Call call, int redirects_left, CallClient::Done done);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<StreamLayer> streams_;
  CallOptions options_;
  std::map<ServerAddress, std::unique_ptr<CallClient>> clients_ = {};
};

}  // namespace proa::server
