#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "kv/events.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

struct ServerContext;

/// A server that is cut off or removed gets no events, and nothing tells it so. Therefore it reads
/// from its own store once a second while clients need events. Threads: the loop.
class EventWatch : public std::enable_shared_from_this<EventWatch> {
 public:
  static constexpr Duration kSilenceMax = std::chrono::seconds{5};

  /// `on_silence` runs each time that no read has succeeded for kSilenceMax.
  EventWatch(ServerContext& server, bool kv::Interest::* interest, Fn<void()> on_silence)
      : server_(server), interest_(interest), on_silence_(std::move(on_silence)) {}

  void want_events(bool is_wanted);
  /// When `done` gets no error, the events of all writes acknowledged until now are passed on.
  void catch_up(ReplyDone done);
  /// False: events may come from a replay of the log.
  bool has_caught_up() const { return has_caught_up_; }

 private:
  void check();

  ServerContext& server_;
  bool kv::Interest::* interest_;
  Fn<void()> on_silence_;
  bool is_wanted_ = false;
  bool has_timer_ = false;
  bool is_reading_ = false;
  bool has_caught_up_ = false;
  int silent_checks_ = 0;  ///< not a time, so that a pause of this process counts once
};

}  // namespace proa::server
