#pragma once

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "proa/testing/sim/sim_streams.hpp"

namespace proa::testing {

/// One direction of a connection. The side that writes it has the same number.
struct SimStreams::Flow {
  std::vector<std::byte> arrived = {};  ///< unread from `read` on
  std::size_t read = 0;
  std::deque<std::vector<std::byte>> on_the_way = {};
  std::size_t bytes_under_way = 0;  ///< written and not yet read
  Instant last_arrival = {};
  bool stalled = false;      ///< by a cut, until the link is healed
  bool has_gap = false;      ///< bytes were lost: the next ones break the connection
  bool end_sent = false;     ///< the writer has closed
  bool end_arrived = false;  ///< the reader sees the end after the arrived bytes
};

/// A connection between two processes. Either end may be closed.
struct SimStreams::Connection {
  struct End {
    ServerAddress address = {};
    std::shared_ptr<SimRuntime> runtime = {};
    Fn<void()> readable = {};  ///< callback of the reader
    Fn<void()> writable = {};
    bool open = true;     ///< its Stream exists
    bool broken = false;  ///< every write fails, and reads do once they have what arrived
  };
  std::array<End, 2> ends = {};
  std::array<Flow, 2> flows = {};             ///< flows[i] is written by ends[i]
  std::array<const Link*, 2> ways = {};       ///< ways[i] is the one that flows[i] takes
  bool dead = false;                          ///< half-open: bytes are lost without an error
  bool is_misdirected = false;                ///< it was meant for another address
  std::shared_ptr<Beginning> beginning = {};  ///< the first bytes from ends[0], if they are kept
};

/// An attempt to connect.
struct SimStreams::Dial : std::enable_shared_from_this<Dial> {
  ServerAddress from = {};
  ServerAddress meant = {};
  ServerAddress to = {};  ///< where `meant` leads
  std::shared_ptr<SimRuntime> runtime = {};
  Fn<void(Result<std::unique_ptr<Stream>>)> done = {};
  EventId limit = {};
  bool over = false;
  bool is_misdirected() const { return to != meant; }

  void finish(Result<std::unique_ptr<Stream>> result);
};

/// One end of a connection, held by a process.
class SimStream final : public Stream {
 public:
  SimStream(SimStreams& streams, std::shared_ptr<SimStreams::Connection> connection,
            std::size_t side)
      : streams_(streams), connection_(std::move(connection)), side_(side) {}
  ~SimStream() override;
  SimStream(const SimStream&) = delete;
  SimStream& operator=(const SimStream&) = delete;

  Result<std::size_t> read_some(std::span<std::byte> buffer) override;
  Result<std::size_t> write_some(std::span<const ByteView> pieces) override;
  void when_readable(Fn<void()> callback) override;
  void when_writable(Fn<void()> callback) override;
  std::size_t unacknowledged_bytes() const override;
  bool was_reset() const override { return connection_->ends[side_].broken; }
  std::string remote() const override;
  void end_sending();  ///< as shutdown(SHUT_WR): the peer sees the end and may still send

 private:
  SimStreams::Flow& inbound() const { return connection_->flows[1 - side_]; }
  SimStreams::Flow& outbound() const { return connection_->flows[side_]; }
  SimStreams::Connection::End& end() const { return connection_->ends[side_]; }
  Failure gone(const char* why) const;

  SimStreams& streams_;
  std::shared_ptr<SimStreams::Connection> connection_;
  std::size_t side_;
};

/// The stream layer of one process.
class SimStreamLayer final : public StreamLayer {
 public:
  SimStreamLayer(SimStreams& streams, std::shared_ptr<SimRuntime> runtime, ServerAddress address)
      : streams_(streams), runtime_(std::move(runtime)), address_(std::move(address)) {}
  ~SimStreamLayer() override { stop_listening(); }
  SimStreamLayer(const SimStreamLayer&) = delete;
  SimStreamLayer& operator=(const SimStreamLayer&) = delete;

  Result<void> listen(Fn<void(std::unique_ptr<Stream>)> accepted) override;
  void stop_listening() override;
  ServerAddress local_address() const override { return address_; }
  std::unique_ptr<Dialing> dial(const ServerAddress& address, Duration limit,
                                Fn<void(Result<std::unique_ptr<Stream>>)> done) override;

  const std::shared_ptr<SimRuntime>& runtime() const { return runtime_; }
  void accept(std::unique_ptr<Stream> stream);

 private:
  SimStreams& streams_;
  std::shared_ptr<SimRuntime> runtime_;
  ServerAddress address_;
  /// Shared with tasks on the loop, which may outlive the layer and then must not call it.
  std::shared_ptr<Fn<void(std::unique_ptr<Stream>)>> accepted_;
};

}  // namespace proa::testing
