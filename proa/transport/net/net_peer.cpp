#include "proa/transport/net/net_peer.hpp"

#include <string>
#include <utility>

namespace proa {

namespace {
std::string name_of(const char* channel, const Server& server) {
  return std::string{"the "} + channel + " channel to " + server.id.value + " (" +
         server.address.value + ")";
}
}  // namespace

NetPeer::NetPeer(std::shared_ptr<NetContext> net, const Server& server)
    : net_(std::move(net)),
      server_(server),
      control_(std::make_shared<NetChannel>(
          net_, NetChannel::Options{.name = name_of("control", server_),
                                    .peer = server_,
                                    .limit = net_->options.control_limit,
                                    .on_failure = [this] { drop_silent_connections(); }})),
      append_(std::make_shared<NetChannel>(
          net_, NetChannel::Options{.name = name_of("append", server_),
                                    .peer = server_,
                                    .limit = net_->options.append_limit})) {
  net_->peers.push_back(this);
}

NetPeer::~NetPeer() {
  std::erase(net_->peers, this);
  control_->cancel();
  append_->cancel();
  for (const auto& snapshot : snapshots_)
    snapshot->cancel("connection closed locally");
}

NetChannel& NetPeer::on(Channel channel) {
  PROA_ASSERT(channel != Channel::snapshot);
  return channel == Channel::control ? *control_ : *append_;
}

bool NetPeer::send(Channel channel, const Request& request, Respond& done) {
  return on(channel).send(request, done);
}

void NetPeer::when_writable(Channel channel, Fn<void()> callback) {
  on(channel).when_writable(std::move(callback));
}

void NetPeer::send_snapshot(const InstallSnapshotRequest& request, std::shared_ptr<BytePipe> state,
                            Respond done) {
  std::erase_if(snapshots_, [](const auto& snapshot) { return snapshot->finished(); });
  cancel_snapshot("a newer snapshot is sent");
  snapshots_.push_back(std::make_shared<SnapshotSend>(
      net_, SnapshotSend::Target{.name = name_of("snapshot", server_), .peer = server_}, request,
      std::move(state), std::move(done)));
  snapshots_.back()->start();
}

/// The control channel has failed. The kernel doubles its pauses between retransmissions, so after
/// a partition a new connection works long before an old one. A snapshot gets more time, because it
/// would begin anew.
void NetPeer::drop_silent_connections() {
  const std::string why = "the server does not answer on the control channel either";
  append_->drop_if_silent(net_->options.append_limit / 6, why);
  if (!snapshots_.empty() && snapshots_.back()->is_silent_for(net_->options.snapshot_limit / 2))
    cancel_snapshot(why);
}

/// Later, because the callback may send another one.
void NetPeer::cancel_snapshot(const std::string& why) {
  if (snapshots_.empty()) return;
  net_->runtime->loop().post([weak = std::weak_ptr(snapshots_.back()), why] {
    const auto running = weak.lock();
    if (running != nullptr && !running->finished()) running->cancel(why);
  });
}

/// Each snapshot has a connection of its own, so there is nothing to do for them.
void NetPeer::drop_connection(Channel channel) {
  if (channel != Channel::snapshot) on(channel).drop_refusing();
}

void NetPeer::drop_connections() {
  const std::string why = "all connections are closed on request";
  control_->drop(why);
  append_->drop(why);
  cancel_snapshot(why);
}

}  // namespace proa
