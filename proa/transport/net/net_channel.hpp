#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "proa/port/transport.hpp"
#include "proa/transport/net/net_context.hpp"
#include "proa/transport/net/pre_vote_support.hpp"
#include "proa/transport/streams/awaited_stream.hpp"
#include "proa/transport/streams/backoff.hpp"
#include "proa/transport/streams/receive_buffer.hpp"
#include "proa/transport/streams/send_queue.hpp"
#include "proa/wire/frame_decoder.hpp"

namespace proa {

/// Sends requests to one peer over its own connection and receives the replies in the same order.
/// The first request dials. A broken connection fails all open requests. Threads: the loop.
class NetChannel : public Flushable, public std::enable_shared_from_this<NetChannel> {
 public:
  struct Options {
    std::string name = {};  ///< for errors: `the append channel to n2 (10.0.0.2:7000)`
    Server peer = {};
    Duration limit = {};         ///< for the oldest open request; see NetOptions::append_limit
    Fn<void()> on_failure = {};  ///< runs inside the call that finds the connection broken
  };

  NetChannel(std::shared_ptr<NetContext> net, Options options);
  ~NetChannel() override;
  NetChannel(const NetChannel&) = delete;
  NetChannel& operator=(const NetChannel&) = delete;

  bool send(const Request& request, Respond& done);
  void when_writable(Fn<void()> callback);
  void flush() override;
  /// Breaks the connection. The next request connects again.
  void drop(const std::string& why);
  /// The same, if the connection is open: the server at its other end refuses requests.
  void drop_refusing();
  /// The same, if the oldest request has made no progress for `silence`, unless the last
  /// connection failed and this one has had no reply yet.
  void drop_if_silent(Duration silence, const std::string& why);
  void cancel();  ///< runs every open callback with an error; nothing runs afterwards

 private:
  struct Open {
    wire::RpcKind kind = {};
    Instant sent_at = {};
    std::size_t bytes = 0;
    std::uint64_t end = 0;  ///< `queued_bytes_` after this request
    Respond done = {};
  };
  struct Failed {
    Error error = {};
    Respond done = {};
  };

  void enqueue(const Request& request, Respond done);
  void connect();
  void dial();
  void on_dialled(Result<std::unique_ptr<Stream>> stream);
  void on_readable();
  void deliver_replies();
  bool awaits_pre_vote() const {
    return !open_.empty() && open_.front().kind == wire::RpcKind::request_pre_vote;
  }
  void write();
  void watch_limit();
  void check_limit();
  void note_arrived_bytes();
  Duration limit() const;
  Instant silent_since() const;
  Instant deadline() const { return silent_since() + limit(); }
  void closed_by_peer(Error error);
  void fail(Error error);
  void disconnect();
  void give_up_open(const Error& error);
  void report_failed();
  void wake_sender();
  bool window_is_open(std::size_t more) const;
  std::weak_ptr<NetChannel> weak() { return weak_from_this(); }

  std::shared_ptr<NetContext> net_;
  Options options_;
  Backoff backoff_;
  Instant redial_at_ = {};
  TimerId redial_timer_ = {};
  TimerId limit_timer_ = {};
  std::unique_ptr<Dialing> dialing_ = {};
  AwaitedStream stream_ = {};

  SendQueue unsent_ = {};
  ReceiveBuffer received_;
  wire::ReplyDecoder decoder_ = {};
  PreVoteSupport pre_votes_ = {};
  std::deque<Open> open_ = {};      ///< in the order they were sent
  std::deque<Failed> failed_ = {};  ///< their callbacks have not run yet
  std::size_t open_bytes_ = 0;
  std::size_t refused_bytes_ = 1;    ///< of the last request that did not fit into the window
  std::uint64_t queued_bytes_ = 0;   ///< of all requests for this connection
  std::uint64_t arrived_bytes_ = 0;  ///< of those, at the last check of the limit
  Instant progress_at_ = {};  ///< the last reply, or check that saw the oldest request arrive
  Fn<void()> when_writable_ = {};
  bool cancelled_ = false;
};

}  // namespace proa
