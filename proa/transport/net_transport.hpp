#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "proa/port/stream_layer.hpp"
#include "proa/port/transport.hpp"
#include "proa/transport/net_options.hpp"

namespace proa {

class CallServer;
struct NetContext;
class NetInbound;

/// Speaks hashicorp/raft's protocol over a stream layer. Each peer gets one connection for votes
/// and heartbeats, one for appends, and one for every snapshot. Requests and replies leave with
/// flush(). When a connection breaks or its oldest request times out, all open requests on it fail;
/// the next request dials again. Threads: the loop, except the constructor, the destructor,
/// runtime(), local_address() and command_bytes_max().
class NetTransport final : public Transport {
 public:
  NetTransport(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
               NetOptions options = {});
  ~NetTransport() override;  ///< as stop(); not on a lane
  NetTransport(const NetTransport&) = delete;
  NetTransport& operator=(const NetTransport&) = delete;

  std::shared_ptr<Runtime> runtime() override;
  Result<void> start(TransportEvents& events) override;
  void stop() override;
  ServerAddress local_address() const override;
  void flush() override;
  void drop_connections() override;
  std::unique_ptr<Peer> connect(const Server& server) override;
  void admit_members(const ConfigurationAt& latest) override;
  std::size_t command_bytes_max() const override;
  std::shared_ptr<CallPort> calls() override;

 private:
  void accept(std::unique_ptr<Stream> stream);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<NetContext> net_;
  std::unique_ptr<CallServer> calls_;  ///< nullptr: not needed, or NetOptions::calls is used
  TransportEvents* events_ = nullptr;  ///< nullptr: not started, or stopped
  std::map<std::uint64_t, std::shared_ptr<NetInbound>> inbound_ = {};  ///< in order of arrival
  std::uint64_t accepted_ = 0;
};

}  // namespace proa
