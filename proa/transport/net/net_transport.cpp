#include "proa/transport/net_transport.hpp"

#include <algorithm>
#include <utility>

#include "proa/transport/call_server.hpp"
#include "proa/transport/net/net_context.hpp"
#include "proa/transport/net/net_inbound.hpp"
#include "proa/transport/net/net_peer.hpp"
#include "proa/transport/split_streams.hpp"
#include "proa/transport/streams/make_room.hpp"

namespace proa {
namespace {

constexpr std::size_t kFramingBytesMax = 4096;  // of a request with one entry, without its data
/// All callers of a follower share a connection. The leader's inbox has room for as many.
constexpr std::size_t kOpenCallsMax = 65536;

}  // namespace

NetTransport::NetTransport(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> streams,
                           NetOptions options)
    : runtime_(std::move(runtime)),
      net_(std::make_shared<NetContext>(NetContext{.runtime = runtime_,
                                                   .streams = std::move(streams),
                                                   .options = std::move(options),
                                                   .random = Random{runtime_->seed()}})) {}

// Streams may only be destroyed on the loop.
NetTransport::~NetTransport() {
  Fn<void()> end = [this] {
    stop();
    calls_.reset();
    net_.reset();
  };
  runtime_->run_on_loop(end);
}

std::shared_ptr<Runtime> NetTransport::runtime() { return runtime_; }

Result<void> NetTransport::start(TransportEvents& events) {
  PROA_ASSERT(events_ == nullptr);
  events_ = &events;
  net_->local = {.id = net_->options.local_id, .address = local_address()};
  auto listening = net_->streams->listen([this](std::unique_ptr<Stream> stream) {
    if (events_ != nullptr) accept(std::move(stream));
  });
  if (!listening) events_ = nullptr;
  if (!listening || calls_ == nullptr) return listening;
  listening = calls_->start();
  if (!listening) stop();
  return listening;
}

void NetTransport::stop() {
  if (std::exchange(events_, nullptr) == nullptr) return;
  net_->streams->stop_listening();
  if (calls_ != nullptr) calls_->stop();
  for (const auto& [number, connection] : std::exchange(inbound_, {}))
    connection->close();
}

/// As CloseStreams of hashicorp/raft.
void NetTransport::drop_connections() {
  for (const auto& [number, connection] : std::exchange(inbound_, {}))
    connection->close();
  for (NetPeer* peer : net_->peers)
    peer->drop_connections();
}

ServerAddress NetTransport::local_address() const { return net_->streams->local_address(); }

void NetTransport::flush() { net_->to_flush.flush(); }

std::unique_ptr<Peer> NetTransport::connect(const Server& server) {
  return std::make_unique<NetPeer>(net_, server);
}

void NetTransport::admit_members(const ConfigurationAt& latest) {
  net_->streams->admit_members(latest);
}

std::size_t NetTransport::command_bytes_max() const {
  const std::size_t request_bytes_max = net_->options.request_bytes_max;
  return request_bytes_max - std::min(request_bytes_max, kFramingBytesMax);
}

/// Without NetOptions::calls the port takes connections of both protocols from then on.
std::shared_ptr<CallPort> NetTransport::calls() {
  if (net_->options.calls != nullptr) return net_->options.calls;
  if (calls_ != nullptr) return calls_->port();
  PROA_ASSERT(events_ == nullptr);
  const std::shared_ptr<Logger>& logger = net_->options.logger;
  const SplitStreams split{runtime_, net_->streams, SplitOptions{.logger = logger}};
  net_->streams = split.raft();
  CallOptions options{
      .open_calls_max = kOpenCallsMax, .logger = logger, .addresses = net_->options.addresses};
  options.hello.id = net_->options.local_id;
  calls_ = std::make_unique<CallServer>(runtime_, split.calls(), std::move(options));
  return calls_->port();
}

void NetTransport::accept(std::unique_ptr<Stream> stream) {
  make_room(inbound_, *net_);
  const std::uint64_t number = accepted_++;
  auto connection = std::make_shared<NetInbound>(net_, std::move(stream), *events_,
                                                 [this, number] { inbound_.erase(number); });
  inbound_.emplace(number, connection);
  connection->start();
}

}  // namespace proa
