#include "proa/driver/snapshots/snapshot_receiver.hpp"

#include <utility>
#include <vector>

#include "proa/base/guarded.hpp"
#include "proa/core/stored_state.hpp"

namespace proa::driver {

/// Stores on the snapshot lane. Each task takes one chunk, so that other tasks run in between.
class SnapshotReceiver::Storing : public std::enable_shared_from_this<Storing> {
 public:
  using Ended = Fn<void(Result<std::string>)>;

  Storing(LaneExecutor& lane, const SnapshotReceiverParts& parts, IncomingSnapshot incoming)
      : lane_(lane),
        snapshots_(parts.snapshots),
        logs_(parts.logs),
        incoming_(std::move(incoming)) {}

  void start(Ended ended) {
    ended_ = std::move(ended);
    post_next();
  }
  /// Any thread.
  std::uint64_t received() const { return received_.copy(); }
  /// Any thread, after the end.
  std::unique_ptr<SnapshotSink> take_sink() { return std::move(sink_); }
  bool has_tried_close() const { return has_tried_close_; }

 private:
  /// A FileSnapshotStore writes this many full chunks at once, without its buffer.
  static constexpr std::size_t kChunksPerWrite = 4;

  const SnapshotMeta& meta() const { return incoming_.request.snapshot; }
  BytePipe& pipe() { return *incoming_.state; }

  void post_next() {
    lane_.post([self = shared_from_this()] { self->next(); });
  }

  void next() {
    Result<bool> more = take_chunk();
    if (!more) return end(fail(std::move(more).error()));
    if (!*more) return end(close());
  }

  /// False: the state is complete. True: the next call of next() is arranged.
  Result<bool> take_chunk() {
    if (const auto why = pipe().stopped()) return fail(*why);
    if (sink_ == nullptr) {
      PROA_TRY(sink_, create());
    }
    BytePipe::Pulled pulled = pipe().try_pull();
    if (pulled.end.has_value()) {
      if (pulled.end->error.has_value()) return fail(*pulled.end->error);
      return false;
    }
    if (pulled.chunk.data() == nullptr) {
      PROA_TRY(write_held());  // the lane would only wait
      pipe().when_pullable(lane_, [self = shared_from_this()] { self->next(); });
      return true;
    }
    received_.with([&](std::uint64_t& bytes) { bytes += pulled.chunk.size(); });
    held_.push_back(std::move(pulled.chunk));
    if (++chunks_ % kChunksPerWrite == 0) PROA_TRY(write_held());
    post_next();
    return true;
  }

  Result<void> write_held() {
    if (held_.empty()) return {};
    const std::vector<ByteView> pieces(held_.begin(), held_.end());
    PROA_TRY(sink_->write_pieces(pieces));
    held_.clear();
    return {};
  }

  Result<std::unique_ptr<SnapshotSink>> create() {
    return snapshots_->create(core::stored_snapshot(incoming_.request));
  }

  Result<std::string> close() {
    if (received() != meta().size) {
      return fail(Errc::protocol_error, "the snapshot of " + incoming_.request.leader.id.value +
                                            " ended after " + std::to_string(received()) + " of " +
                                            std::to_string(meta().size) + " bytes");
    }
    PROA_TRY(write_held());
    // The state machine may need the space of the old snapshots for its own files.
    keeps_old_ = logs_ != nullptr && logs_->has_space_for(meta().size) && sink_->defer_removal();
    has_tried_close_ = true;
    PROA_TRY(sink_->close());
    return sink_->id();
  }

  void end(Result<std::string> result) {
    if (!result) pipe().stop(result.error());
    held_.clear();
    if (!result || !keeps_old_) sink_.reset();  // removes what was written, unless it is closed
    if (ended_) std::exchange(ended_, {})(std::move(result));
  }

  LaneExecutor& lane_;
  std::shared_ptr<SnapshotStore> snapshots_;
  std::shared_ptr<LogStore> logs_;
  IncomingSnapshot incoming_;
  std::unique_ptr<SnapshotSink> sink_;
  std::vector<SharedBytes> held_;  ///< received and not yet written
  std::uint64_t chunks_ = 0;       ///< all that were received
  Guarded<std::uint64_t> received_;
  bool keeps_old_ = false;
  bool has_tried_close_ = false;
  Ended ended_ = {};
};

SnapshotReceiver::SnapshotReceiver(SnapshotReceiverParts parts, LaneExecutor& snapshot_lane,
                                   IncomingSnapshot incoming)
    : parts_(std::move(parts)),
      snapshot_lane_(snapshot_lane),
      incoming_(std::move(incoming)),
      storing_(std::make_shared<Storing>(snapshot_lane, parts_, incoming_)),
      timer_(parts_.runtime, [this] { check_after_lane(); }) {}

SnapshotReceiver::~SnapshotReceiver() {
  lifetime_.end();
  stop({.code = Errc::shutdown, .detail = "the snapshot is not wanted any more"});
}

void SnapshotReceiver::start(Fn<void(Result<std::string>)> stored) {
  auto on_loop =
      std::make_shared<Fn<void(Result<std::string>)>>(lifetime_.guard(std::move(stored)));
  storing_->start([runtime = parts_.runtime, on_loop](Result<std::string> result) {
    runtime->loop().post(
        [on_loop, result = std::move(result)]() mutable { (*on_loop)(std::move(result)); });
  });
  timer_.arm(parts_.runtime->now() + kSilenceMax);
}

std::unique_ptr<SnapshotSink> SnapshotReceiver::take_sink() { return storing_->take_sink(); }

bool SnapshotReceiver::may_have_stored(const Error& error) const {
  return storing_->has_tried_close() && error.outcome != Outcome::not_executed;
}

WorkProgress SnapshotReceiver::progress() const {
  return {.kind = WorkProgress::Kind::receive_snapshot,
          .done = storing_->received(),
          .total = incoming_.request.snapshot.size};
}

/// Bytes that have arrived may wait for the lane, which may write a snapshot of this server.
void SnapshotReceiver::check_after_lane() {
  snapshot_lane_.post(
      lane_task(parts_.runtime, [] {}, lifetime_.guard([this] { check_progress(); })));
}

void SnapshotReceiver::check_progress() {
  if (incoming_.state->stopped()) return;
  const std::uint64_t received = storing_->received();
  if (received == received_) {
    return stop({.code = Errc::peer_unreachable,
                 .detail = std::to_string(received) + " of " +
                           std::to_string(incoming_.request.snapshot.size) +
                           " bytes of the snapshot of " + incoming_.request.leader.id.value +
                           ", and nothing more in " + to_string(kSilenceMax)});
  }
  received_ = received;
  timer_.arm(parts_.runtime->now() + kSilenceMax);
}

void SnapshotReceiver::stop(Error why) {
  timer_.disarm();
  incoming_.state->stop(std::move(why));
}

}  // namespace proa::driver
