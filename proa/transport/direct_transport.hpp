#pragma once

#include <map>
#include <memory>

#include "proa/base/guarded.hpp"
#include "proa/port/transport.hpp"

namespace proa {

class DirectOutbox;
struct DirectReceiver;

/// A message between two DirectTransports. Each call of `deliver` delivers it once more; only the
/// first copy of a request is answered. `lost` reports a broken connection to the sender. Both may
/// run at any time, on any thread, or never.
struct DirectMessage {
  ServerAddress from = {};
  ServerAddress to = {};
  Channel channel = {};
  bool is_reply = false;
  Fn<void()> deliver = {};
  Fn<void()> lost = {};
};

/// Decides when each message is delivered, how often, and whether at all. Like TCP, it keeps the
/// order of a connection's messages or breaks the connection. Threads: the loops of the senders.
class MessageDelivery {
 public:
  virtual ~MessageDelivery() = default;
  virtual void carry(DirectMessage message) = 0;
};

/// Delivers every message at once.
class ImmediateDelivery final : public MessageDelivery {
 public:
  void carry(DirectMessage message) override { message.deliver(); }
};

/// The DirectTransports of one process by address. Outlives them. Threads: any.
class DirectNetwork {
 public:
  explicit DirectNetwork(std::shared_ptr<MessageDelivery> delivery)
      : delivery_(std::move(delivery)) {}

 private:
  friend class DirectTransport;
  friend class DirectPeer;

  std::shared_ptr<DirectReceiver> receiver_at(const ServerAddress& address) const;

  std::shared_ptr<MessageDelivery> delivery_;
  Guarded<std::map<ServerAddress, std::shared_ptr<DirectReceiver>>> receivers_;
};

struct DirectTransportOptions {
  ServerAddress address = {};
  std::size_t window_requests = 16;  ///< unanswered requests per peer and channel
  /// For a reply, and for each 256 KiB of a snapshot; then the channel fails.
  Duration request_limit = std::chrono::seconds{10};
};

/// Carries messages between servers of one process without encoding them. Requests and replies
/// leave with flush(). When a connection breaks, all open requests of that channel fail; messages
/// already sent may still arrive. Threads: the loop, except runtime() and local_address().
class DirectTransport final : public Transport {
 public:
  DirectTransport(std::shared_ptr<DirectNetwork> network, std::shared_ptr<Runtime> runtime,
                  DirectTransportOptions options);
  ~DirectTransport() override;  ///< stops listening
  DirectTransport(const DirectTransport&) = delete;
  DirectTransport& operator=(const DirectTransport&) = delete;

  std::shared_ptr<Runtime> runtime() override;
  Result<void> start(TransportEvents& events) override;
  void stop() override;
  ServerAddress local_address() const override;
  void flush() override;
  std::unique_ptr<Peer> connect(const Server& server) override;

 private:
  friend class DirectPeer;
  void stop_listening();

  std::shared_ptr<DirectNetwork> network_;
  std::shared_ptr<Runtime> runtime_;
  DirectTransportOptions options_;
  std::shared_ptr<DirectOutbox> outbox_;
  std::shared_ptr<DirectReceiver> receiver_;
};

}  // namespace proa
