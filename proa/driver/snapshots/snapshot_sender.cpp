#include "proa/driver/snapshots/snapshot_sender.hpp"

#include <utility>

#include "proa/base/guarded.hpp"
#include "proa/driver/apply/open_snapshot.hpp"
#include "proa/driver/turn/lane_task.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa::driver {
namespace {

/// The newest readable snapshot that ends at `end_min` or later. `failures` lists unreadable
/// snapshots.
Result<OpenSnapshot> open_newest(const SnapshotStore& store, LogIndex end_min, bool checks_first,
                                 std::string& failures) {
  PROA_TRY(const std::vector<SnapshotMeta> stored, store.list());
  for (const SnapshotMeta& meta : stored) {
    if (meta.last.index < end_min) continue;
    Result<OpenSnapshot> snapshot = open_snapshot(store, meta.id, !checks_first);
    if (snapshot) return snapshot;
    failures += "\n  " + meta.id + ": " + to_string(snapshot.error());
  }
  const std::string what = failures.empty() ? " exists yet" : " can be read";
  return fail(Errc::snapshot_not_found, "no snapshot that reaches index " + to_string(end_min) +
                                            what + "; another is taken" + failures);
}

/// Reads up to one full chunk. Empty at the end of the state.
Result<SharedBytes> read_chunk(ByteSource& source) {
  auto bytes = std::make_shared_for_overwrite<std::byte[]>(BytePipe::kChunkBytes);
  std::size_t filled = 0;
  while (filled < BytePipe::kChunkBytes) {
    PROA_TRY(const std::size_t count,
             source.read({bytes.get() + filled, BytePipe::kChunkBytes - filled}));
    if (count == 0) break;
    filled += count;
  }
  if (filled == 0) return SharedBytes{};
  return SharedBytes{bytes, ByteView{bytes.get(), filled}};
}

}  // namespace

/// Reads one chunk in each task, so that other tasks run in between.
class SnapshotSender::Reading : public std::enable_shared_from_this<Reading> {
 public:
  explicit Reading(LaneExecutor& lane) : lane_(&lane) {}

  Result<SnapshotMeta> open(const SnapshotStore& store, LogIndex end_min, bool checks_first) {
    PROA_TRY(OpenSnapshot newest, open_newest(store, end_min, checks_first, failures_));
    source_ = std::move(newest.state);
    return std::move(newest.meta);
  }

  /// From the loop, after open().
  void go_on(LaneExecutor& lane) {
    lane_ = &lane;
    post_next();
  }
  void post_next() {
    lane_->post([self = shared_from_this()] { self->next(); });
  }

  /// From the loop. A transport may keep the pipe for longer than the lane lives, so no callback
  /// may stay there.
  void cancel() {
    cancelled_.with([](bool& cancelled) { cancelled = true; });
    post_next();
  }
  const std::shared_ptr<BytePipe>& pipe() const { return pipe_; }
  std::optional<Error> source_error() const { return source_error_.copy(); }
  const std::string& failures() const { return failures_; }  ///< valid after open()

 private:
  void next() {
    if (pipe_->stopped()) return source_.reset();
    if (cancelled_.copy()) return finish(Error{.detail = "the transfer was cancelled"});
    if (chunk_.empty()) {
      Result<SharedBytes> chunk = read_chunk(*source_);
      if (!chunk) {
        source_error_.with([&](std::optional<Error>& error) { error = chunk.error(); });
        return finish(std::move(chunk).error());
      }
      if (chunk->empty()) return finish({});
      chunk_ = *std::move(chunk);
    }
    if (!pipe_->try_push(chunk_)) {
      return pipe_->when_pushable(*lane_, [self = shared_from_this()] { self->next(); });
    }
    chunk_ = {};
    post_next();
  }

  void finish(std::optional<Error> error) {
    source_.reset();
    pipe_->finish(std::move(error));
  }

  LaneExecutor* lane_;
  std::shared_ptr<BytePipe> pipe_ = std::make_shared<BytePipe>();
  Guarded<bool> cancelled_;
  Guarded<std::optional<Error>> source_error_;
  std::string failures_;  ///< newer snapshots that could not be read
  std::unique_ptr<ByteSource> source_;
  SharedBytes chunk_;  ///< read and not yet pushed
};

SnapshotSender::~SnapshotSender() {
  if (reading_ != nullptr) reading_->cancel();
}

void SnapshotSender::start(Peer& peer, const core::SendSnapshot& order, Done done) {
  sent_ = {.term = order.term, .generation = order.generation, .sent_at = parts_.runtime->now()};
  done_ = std::move(done);
  reading_ = std::make_shared<Reading>(lanes_.snapshot);
  lanes_.snapshot.post(lane_task(
      parts_.runtime,
      [reading = reading_, snapshots = parts_.snapshots, end_min = order.end_min,
       checks_first = parts_.checks_first] {
        return reading->open(*snapshots, end_min, checks_first);
      },
      [weak = weak_from_this(), &peer,
       leader_commit = order.leader_commit](Result<SnapshotMeta> meta) {
        if (const auto self = weak.lock()) self->on_open(peer, leader_commit, std::move(meta));
      }));
}

void SnapshotSender::on_open(Peer& peer, LogIndex leader_commit, Result<SnapshotMeta> meta) {
  if (!meta) return on_reply(fail(std::move(meta).error()));
  if (!reading_->failures().empty()) {
    log(*parts_.logger, LogLevel::warn,
        "sends an older snapshot, " + meta->id +
            ", because newer ones cannot be read:" + reading_->failures());
  }
  sent_.last = meta->last.index;
  const InstallSnapshotRequest request{.term = sent_.term,
                                       .leader = parts_.self,
                                       .snapshot = *std::move(meta),
                                       .header = parts_.header,
                                       .leader_commit = leader_commit};
  peer.send_snapshot(request, reading_->pipe(), [weak = weak_from_this()](Result<Reply> reply) {
    if (const auto self = weak.lock()) self->on_reply(std::move(reply));
  });
  reading_->go_on(lanes_.reader);
}

void SnapshotSender::on_reply(Result<Reply> reply) {
  // Whatever the transport or the peer has made of it.
  if (const std::optional<Error> why = reading_->source_error())
    reply = fail(Errc::snapshot_not_found, "it cannot be read; another is taken: " + why->detail);
  if (!reply) {
    log(*parts_.logger, LogLevel::warn, "a snapshot was not sent: " + to_string(reply.error()));
  }
  Done done = std::exchange(done_, {});
  if (done) done(sent_, std::move(reply));
}

}  // namespace proa::driver
