#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "proa/port/transport.hpp"
#include "proa/transport/net/net_context.hpp"
#include "proa/transport/streams/receive_buffer.hpp"
#include "proa/transport/streams/send_queue.hpp"
#include "proa/wire/frame_decoder.hpp"

namespace proa {

/// Sends one snapshot over its own connection: the InstallSnapshot request, the state from a pipe,
/// then waits for the reply. Threads: the loop.
class SnapshotSend : public std::enable_shared_from_this<SnapshotSend> {
 public:
  struct Target {
    std::string name = {};  ///< for errors: `the snapshot channel to n2 (10.0.0.2:7000)`
    Server peer = {};
  };

  SnapshotSend(std::shared_ptr<NetContext> net, Target target,
               const InstallSnapshotRequest& request, std::shared_ptr<BytePipe> state,
               Respond done);

  void start();
  void cancel(const std::string& why);  ///< `done` runs with an error, unless it has run
  bool finished() const { return !done_; }
  /// Bytes wait for the connection, and none has arrived since a call that was `silence` ago.
  bool is_silent_for(Duration silence);

 private:
  void on_dialled(Result<std::unique_ptr<Stream>> stream);
  void watch_limit();
  void on_limit();
  void schedule_pump();
  void pump();
  bool pull();
  bool end_of_state(const BytePipe::End& end);
  void await_reply();
  void on_readable();
  void fail(Error error);
  void finish(Result<Reply> reply);

  std::shared_ptr<NetContext> net_;
  Target target_;
  std::shared_ptr<BytePipe> state_;
  Respond done_;
  std::uint64_t to_pull_;  ///< bytes of the state still to come from the pipe
  bool pulled_all_ = false;
  SharedBytes last_chunk_ = {};  ///< sent after the pipe has ended without an error
  Duration limit_;
  Instant begun_at_ = {};  ///< connected
  Instant deadline_ = {};
  std::uint64_t left_ = 0;  ///< bytes that had not arrived at the last is_silent_for
  Instant left_since_ = {};
  TimerId timer_ = {};
  std::unique_ptr<Dialing> dialing_ = {};
  std::unique_ptr<Stream> stream_ = {};
  SendQueue unsent_ = {};
  ReceiveBuffer received_;
  wire::ReplyDecoder decoder_ = {};
};

}  // namespace proa
