#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proa/port/transport.hpp"
#include "proa/transport/net/net_channel.hpp"
#include "proa/transport/net/snapshot_send.hpp"

namespace proa {

/// The connections to one peer. Threads: the loop.
class NetPeer final : public Peer {
 public:
  NetPeer(std::shared_ptr<NetContext> net, const Server& server);
  ~NetPeer() override;
  NetPeer(const NetPeer&) = delete;
  NetPeer& operator=(const NetPeer&) = delete;

  bool send(Channel channel, const Request& request, Respond& done) override;
  void when_writable(Channel channel, Fn<void()> callback) override;
  /// Cancels the snapshot before it, if that is still being sent.
  void send_snapshot(const InstallSnapshotRequest& request, std::shared_ptr<BytePipe> state,
                     Respond done) override;
  void drop_connection(Channel channel) override;
  void drop_connections();

 private:
  NetChannel& on(Channel channel);
  void drop_silent_connections();
  void cancel_snapshot(const std::string& why);

  std::shared_ptr<NetContext> net_;
  Server server_;
  std::shared_ptr<NetChannel> control_;
  std::shared_ptr<NetChannel> append_;
  std::vector<std::shared_ptr<SnapshotSend>> snapshots_ = {};  ///< all but the last are superseded
};

}  // namespace proa
