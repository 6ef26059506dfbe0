#pragma once

#include <netinet/tcp.h>

#include <memory>
#include <vector>

#include "proa/runtime/asio_runtime.hpp"
#include "proa/runtime/tcp/tcp_stream.hpp"

namespace proa::detail {

/// Whether the other end has acknowledged nothing for a minute, although it was asked several
/// times. An end that merely does not read answers the probes of its closed window.
bool has_vanished(const tcp_info& info);

/// Ends connections whose other end vanished while bytes were on their way to it. Keepalive pauses
/// then, and TCP itself gives up after a quarter of an hour. TCP_USER_TIMEOUT is no help: it also
/// ends a connection whose other end does not read for a while. Threads: the loop.
class VanishedPeers {
 public:
  explicit VanishedPeers(std::shared_ptr<AsioRuntime> runtime) : runtime_(std::move(runtime)) {}

  void watch(const std::shared_ptr<TcpConnection>& connection);
  void stop();  ///< call it before the object is destroyed

 private:
  void check_later();
  void check_some();

  std::shared_ptr<AsioRuntime> runtime_;
  std::vector<std::weak_ptr<TcpConnection>> connections_ = {};
  std::size_t next_ = 0;        ///< the connection that is checked next
  std::size_t removal_at_ = 0;  ///< with so many connections the ended ones are removed
  TimerId timer_ = {};
  bool is_checking_ = false;
};

}  // namespace proa::detail
