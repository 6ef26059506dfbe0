#include "proa/testing/watched_fsm.hpp"

#include <algorithm>
#include <utility>

#include "proa/testing/check/memory_snapshot.hpp"

namespace proa::testing {
namespace {

AttemptId attempt_of(ByteView extensions) {
  return {static_cast<std::uint64_t>(as_int64(extensions).value_or(0))};
}

/// The responses of a part of a batch.
class ShiftedResponses final : public Responses {
 public:
  ShiftedResponses(Responses& inner, std::size_t offset) : inner_(inner), offset_(offset) {}
  bool wanted(std::size_t position) const override { return inner_.wanted(offset_ + position); }
  void set(std::size_t position, std::any response) override {
    inner_.set(offset_ + position, std::move(response));
  }

 private:
  Responses& inner_;
  std::size_t offset_;
};

class TeeSink final : public SnapshotSink {
 public:
  explicit TeeSink(SnapshotSink& inner) : inner_(inner) {}
  Result<void> write(ByteView bytes) override {
    text_ += text_of(bytes);
    ++writes_;
    return inner_.write(bytes);
  }
  Result<void> close() override { return inner_.close(); }
  Result<void> cancel() override { return inner_.cancel(); }
  const std::string& id() const override { return inner_.id(); }
  const std::string& text() const { return text_; }
  std::size_t writes() const { return writes_; }

 private:
  SnapshotSink& inner_;
  std::string text_;
  std::size_t writes_ = 0;
};

/// Remembers whether the source failed.
class WatchedSource final : public ByteSource {
 public:
  explicit WatchedSource(ByteSource& inner) : inner_(inner) {}
  Result<std::size_t> read(std::span<std::byte> buffer) override {
    auto count = inner_.read(buffer);
    has_failed_ = has_failed_ || !count;
    return count;
  }
  bool has_failed() const { return has_failed_; }

 private:
  ByteSource& inner_;
  bool has_failed_ = false;
};

bool is_written_in_pieces(Fsm& fsm) {
  const auto snapshot = fsm.snapshot();
  MemorySink sink;
  TeeSink tee{sink};
  return snapshot && *snapshot != nullptr && (*snapshot)->write_to(tee) && tee.writes() > 1;
}

}  // namespace

SharedBytes extensions_of(AttemptId attempt) {
  return bytes_of(static_cast<std::int64_t>(attempt.value));
}

/// Compares the snapshot after it was written completely.
class WatchedFsm::WatchedSnapshot final : public Fsm::Snapshot {
 public:
  WatchedSnapshot(std::unique_ptr<Snapshot> inner, Replicas& replicas, std::size_t server,
                  LogIndex after, bool has_pieces)
      : inner_(std::move(inner)),
        replicas_(replicas),
        server_(server),
        after_(after),
        has_pieces_(has_pieces) {}

  Result<void> write_to(SnapshotSink& sink) override {
    TeeSink tee{sink};
    PROA_TRY(inner_->write_to(tee));
    if (tee.writes() > 1) replicas_.note_snapshot_in_pieces();
    replicas_.compare_snapshot(server_, after_, view_of(tee.text()));
    return {};
  }
  /// On a real server, commands are applied between the pieces. Here write_to runs at one moment,
  /// so they are applied before it.
  bool is_copy() const override { return inner_->is_copy() || has_pieces_; }

 private:
  std::unique_ptr<Snapshot> inner_;
  Replicas& replicas_;
  std::size_t server_;
  LogIndex after_;
  bool has_pieces_;
};

std::string WatchedFsm::history() const {
  if (restored_ == LogIndex{}) return "applied every command";
  return "restored a snapshot up to " + to_string(restored_) + " and applied the commands since";
}

void WatchedFsm::apply(std::span<const Committed> batch, Responses& responses) {
  std::size_t begun = 0;
  for (std::size_t position = 0; position < batch.size(); ++position) {
    const LogIndex index = batch[position].index;
    const bool is_checkpoint = watch_.replicas.is_checkpoint(index);
    if (position + 1 < batch.size() && (!is_checkpoint || watch_.keeps_batches)) continue;
    apply_some(batch.subspan(begun, position + 1 - begun), responses, begun);
    begun = position + 1;
    if (is_checkpoint) compare(history());
  }
}

void WatchedFsm::apply_some(std::span<const Committed> batch, Responses& responses,
                            std::size_t offset) {
  std::vector<Committed> bare{batch.begin(), batch.end()};
  for (Committed& entry : bare) {
    watch_.commands.applied(attempt_of(entry.extensions), entry.index);
    entry.extensions = {};
  }
  ShiftedResponses shifted{responses, offset};
  inner_->apply(bare, shifted);
  changed_ = last_ = batch.back().index;
}

void WatchedFsm::configuration_committed(LogIndex index, const Configuration& configuration) {
  inner_->configuration_committed(index, configuration);
  watch_.replicas.note_configuration(index);
  changed_ = std::max(changed_, index);
}

Result<std::unique_ptr<Fsm::Snapshot>> WatchedFsm::snapshot() {
  compare(history());
  const bool has_pieces =
      watch_.replicas.has_snapshots_in_pieces() && is_written_in_pieces(*inner_);
  PROA_TRY(std::unique_ptr<Snapshot> inner, inner_->snapshot());
  if (inner == nullptr) {
    watch_.violated("snapshots: Fsm::snapshot returned a null pointer");
    return inner;
  }
  return std::make_unique<WatchedSnapshot>(std::move(inner), watch_.replicas, watch_.server,
                                           changed_, has_pieces);
}

Result<void> WatchedFsm::restore(ByteSource& source, LogIndex last) {
  WatchedSource watched{source};
  auto done = inner_->restore(watched, last);
  if (!done) {
    if (!watched.has_failed()) {
      watch_.violated("a state machine cannot restore its own snapshot: " +
                      to_string(done.error()));
    }
    return done;
  }
  ++restores_;
  last_ = watch_.commands.last_command_up_to(last);
  restored_ = last_;
  changed_ = watch_.replicas.last_change_up_to(last);
  compare("restored a snapshot");
  return {};
}

}  // namespace proa::testing
