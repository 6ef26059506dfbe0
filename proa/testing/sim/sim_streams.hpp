#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "proa/port/stream_layer.hpp"
#include "proa/testing/sim/sim_runtime.hpp"

namespace proa::testing {

struct SimStreamOptions {
  Duration delay_min = std::chrono::microseconds{20};
  Duration delay_max = std::chrono::microseconds{500};
  std::uint64_t stall_permille = 0;  ///< chance that a write takes up to stall_max
  Duration stall_max = std::chrono::milliseconds{300};
  std::uint64_t reset_permille = 0;       ///< chance that a write breaks the connection
  std::uint64_t bytes_per_second = 0;     ///< of a connection, each way; 0: no limit
  std::size_t window_bytes = 64 << 10;    ///< written and not yet read
  std::uint64_t short_write_percent = 0;  ///< of the writes accept only a part
  std::uint64_t short_read_percent = 0;   ///< of the reads return only a part
};

/// What happens to connections over a cut link.
enum class StreamCut : std::uint8_t {
  stall,      ///< bytes arrive when the link is healed
  half_open,  ///< bytes are lost; the first write after the link is healed fails
  reset,      ///< the next write breaks the connection
  replies,    ///< bytes of the accepting side are lost; its next write after that breaks it
};

class SimStream;
class SimStreamLayer;

/// A network of byte streams between simulated processes. Bytes arrive in order, but late and in
/// pieces. Connections may stall, break, or stay half-open without an error. Must outlive its
/// layers. Threads: one.
class SimStreams {
 public:
  SimStreams(Scheduler& scheduler, SimStreamOptions options, Choices choices);
  ~SimStreams();
  SimStreams(const SimStreams&) = delete;
  SimStreams& operator=(const SimStreams&) = delete;

  /// The stream layer of a process with this address. Destroying it closes its connections.
  std::unique_ptr<StreamLayer> layer(std::shared_ptr<SimRuntime> runtime, ServerAddress address);
  /// The machine loses power. Its peers get no error until they write.
  void vanish(const ServerAddress& address);
  /// Breaks the connections that have lost bytes or their other end without an error, as the
  /// keepalive of TCP does.
  void break_half_open();

  void cut(const ServerAddress& from, const ServerAddress& to, StreamCut mode);
  void heal(const ServerAddress& from, const ServerAddress& to);
  void heal_all();
  /// From now on, when `from` connects to `to`, it reaches `actual`, as with a wrong address in a
  /// name service or in a list. Open connections to `to` break. Those to `actual` stay, also when
  /// the address is right again: servers have to notice.
  void misdirect(const ServerAddress& from, const ServerAddress& to, const ServerAddress& actual);
  void end_misdirections();
  void end_misdirections_to(const ServerAddress& actual);
  SimStreamOptions& options() { return options_; }
  std::uint64_t replies_lost() const { return replies_lost_; }  ///< writes, by StreamCut::replies

  /// The first bytes that the dialling side sent over a connection.
  struct Beginning {
    ServerAddress from = {};
    ServerAddress to = {};
    Instant at = {};
    std::vector<std::byte> bytes = {};
  };
  static constexpr std::size_t kBeginningsMax = 64;
  static constexpr std::size_t kBeginningBytesMax = 16 << 10;
  /// Keeps the first bytes of the newest kBeginningsMax connections.
  void keep_beginnings() { keeps_beginnings_ = true; }
  const std::deque<std::shared_ptr<Beginning>>& beginnings() const { return beginnings_; }
  /// Sends the same bytes to the same server over a new connection, which ignores the replies and
  /// closes after `lasts`. False: the server does not listen.
  bool begin_again(const Beginning& beginning, Duration lasts);

 private:
  friend class SimStream;
  friend class SimStreamLayer;
  struct Connection;
  struct Flow;
  struct Dial;
  struct Link {
    bool is_cut = false;
    StreamCut mode = StreamCut::stall;
    bool stops_all() const { return is_cut && mode != StreamCut::replies; }
  };

  Link& link(const ServerAddress& from, const ServerAddress& to) { return links_[{from, to}]; }
  void begin_dial(const std::shared_ptr<Dial>& dial, Duration limit);
  void try_dial(const std::shared_ptr<Dial>& dial);
  void establish(const std::shared_ptr<Dial>& dial, SimStreamLayer& at);
  std::shared_ptr<Connection> open(const ServerAddress& from, const ServerAddress& to,
                                   SimStreamLayer& at);
  std::shared_ptr<Beginning> new_beginning(const ServerAddress& from, const ServerAddress& to);
  void send(const std::shared_ptr<Connection>& connection, std::size_t side,
            std::vector<std::byte> bytes);
  bool lose_reply(const std::shared_ptr<Connection>& connection, std::size_t side, const Link& way);
  void arrive_later(const std::shared_ptr<Connection>& connection, std::size_t side);
  void arrive(const std::shared_ptr<Connection>& connection, std::size_t side);
  void end(const std::shared_ptr<Connection>& connection, std::size_t side);
  void resume(const std::shared_ptr<Connection>& connection, std::size_t side);
  void break_later(const std::shared_ptr<Connection>& connection);
  std::vector<std::byte> take_buffer(std::size_t bytes);
  void give_back(std::vector<std::byte> buffer);
  static void wake_reader(const std::shared_ptr<Connection>& connection, std::size_t side);
  static void wake_writer(const std::shared_ptr<Connection>& connection, std::size_t side);
  Duration draw_delay();

  Scheduler& scheduler_;
  SimStreamOptions options_;
  Choices random_;
  std::map<ServerAddress, SimStreamLayer*> listening_;
  std::map<std::pair<ServerAddress, ServerAddress>, Link> links_;  ///< connections point to them
  std::map<std::pair<ServerAddress, ServerAddress>, ServerAddress> misdirected_;
  std::vector<std::weak_ptr<Connection>> connections_;
  std::vector<std::shared_ptr<Dial>> waiting_dials_;  ///< until their link is healed
  std::uint64_t replies_lost_ = 0;
  bool keeps_beginnings_ = false;
  std::deque<std::shared_ptr<Beginning>> beginnings_;  ///< the oldest first
  std::vector<std::vector<std::byte>> buffers_;        ///< empty ones, to reuse their memory
};

}  // namespace proa::testing
