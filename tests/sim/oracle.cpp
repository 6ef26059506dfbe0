#include "tests/sim/oracle.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace proa::sim {
namespace {

constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
constexpr std::byte kBallast{0xB5};
constexpr std::uint64_t kStatesApart = 4000;  // more than the writes during a restore
constexpr std::uint64_t kRestoredChain = 0xD6E8FEB86659FD93U;

std::string text_of(AttemptId attempt) { return "write " + std::to_string(attempt.value); }

Result<std::vector<std::byte>> read_all(ByteSource& source) {
  std::vector<std::byte> bytes;
  while (true) {
    const std::size_t before = bytes.size();
    bytes.resize(before + kPieceBytes);
    PROA_TRY(const std::size_t count, source.read(std::span{bytes}.subspan(before)));
    bytes.resize(before + count);
    if (count == 0) return bytes;
  }
}

}  // namespace

SharedBytes command_of(AttemptId attempt, std::size_t bytes) {
  std::vector<std::byte> command(std::max(bytes, sizeof attempt.value));
  std::memcpy(command.data(), &attempt.value, sizeof attempt.value);
  return SharedBytes::take(std::move(command));
}

AttemptId attempt_of(ByteView command) {
  AttemptId attempt;
  if (command.size() >= sizeof attempt.value) {
    std::memcpy(&attempt.value, command.data(), sizeof attempt.value);
  }
  return attempt;
}

Oracle::Oracle(std::function<void(std::string)> violated)
    : CommandChecker(&text_of, std::move(violated)) {}

void Oracle::acknowledged(AttemptId attempt, LogIndex index, const Appended& answer) {
  if (!CommandChecker::acknowledged(attempt, index, answer.count)) return;
  if (states_[index.value].appended == answer) return;
  violated_("acknowledged: the answer to " + text_of(attempt) + " is not the state after it");
}

void Oracle::applied(AttemptId attempt, LogIndex index, const Appended& state) {
  if (states_.size() <= index.value) states_.resize(index.value + 1);
  State& known = states_[index.value];
  if (known.attempt.value != 0) {
    if (known.appended == state && known.attempt.value == attempt.value) return;
    return violated_("replicas differ: at " + to_string(index) + " one server applied " +
                     text_of(known.attempt) + ", another one " + text_of(attempt) +
                     (known.attempt.value == attempt.value ? " to another state" : ""));
  }
  known = {.attempt = attempt, .appended = state};
  add(state);
  if (attempt.value == 0 || attempt.value > attempts()) {
    return violated_("a command that no client sent is applied at " + to_string(index));
  }
  CommandChecker::applied(attempt, index);
}

void Oracle::has_read(std::uint64_t known_before, const Appended& state) {
  CommandChecker::has_read(known_before, state.count);
  if (exists(state)) return;
  violated_("linearizable reads: a read returned a state of " + std::to_string(state.count) +
            " commands that no server was in");
}

void Oracle::restored(LogIndex last, const Appended& state) {
  if (last == LogIndex{} && is_by_user(state)) return;
  if (last.value < states_.size() && states_[last.value].appended == state) return;
  violated_("replicas differ: a snapshot up to " + to_string(last) +
            " holds another state than the servers had there");
}

bool Oracle::exists(const Appended& state) const {
  return state.count < chains_.size() && chains_[state.count] == state.chain;
}

void Oracle::add(const Appended& state) {
  if (chains_.size() <= state.count) chains_.resize(state.count + 1);
  chains_[state.count] = state.chain;
}

Appended Oracle::new_restore() {
  const std::uint64_t newest =
      restores_.empty() ? chains_.size() : std::max(chains_.size(), restores_.rbegin()->first);
  const Appended state{.count = newest + kStatesApart, .chain = newest * kRestoredChain + 1};
  restores_.emplace(state.count, Restored{.chain = state.chain});
  return state;
}

void Oracle::restore_failed(const Appended& state, const Error& error) {
  if (error.outcome == Outcome::unknown) return;
  restores_.at(state.count).refused = true;
  if (!exists(state)) return;
  violated_("not executed: a restore failed with " + to_string(error) +
            ", but servers restored its state");
}

/// The state came from a user's restore, and no command is applied to it yet.
bool Oracle::is_by_user(const Appended& state) {
  const auto found = restores_.find(state.count);
  if (found == restores_.end() || found->second.chain != state.chain) return false;
  if (found->second.refused) {
    violated_("not executed: a server restores the state of a restore that failed");
  }
  add(state);
  return true;
}

AppendFsm::AppendFsm(Oracle& oracle, std::size_t ballast_bytes, Storage* storage)
    : oracle_(oracle), ballast_bytes_(ballast_bytes), storage_(storage) {
  if (storage == nullptr) return;
  state_ = storage->state;
  last_applied_ = storage->last_applied;
}

void AppendFsm::changed(LogIndex index) {
  if (storage_ != nullptr && ++calls_ % storage_->calls_per_sync == 0) sync(index);
}

void AppendFsm::sync(LogIndex index) {
  storage_->state = state_;
  storage_->last_applied = last_applied_;
  storage_->durable = index;
}

void AppendFsm::apply(std::span<const Committed> batch, Responses& responses) {
  for (std::size_t position = 0; position < batch.size(); ++position) {
    const Committed& entry = batch[position];
    const AttemptId attempt = attempt_of(entry.command);
    ++state_.count;
    state_.chain = (state_.chain ^ attempt.value) * 0x9E3779B97F4A7C15U + entry.index.value;
    last_applied_ = entry.index;
    oracle_.applied(attempt, entry.index, state_);
    if (responses.wanted(position)) responses.set(position, state_);
  }
  changed(last_applied_);
}

struct AppendFsm::Stored {
  std::uint64_t count = 0;
  std::uint64_t chain = 0;
  std::uint64_t last_applied = 0;
};

/// Writes the state, then the filler.
class AppendFsm::Written final : public Fsm::Snapshot {
 public:
  Written(const Stored& stored, std::size_t ballast_bytes, bool fails)
      : stored_(stored), ballast_bytes_(ballast_bytes), fails_(fails) {}

  Result<void> write_to(SnapshotSink& sink) override {
    PROA_TRY(sink.write(std::as_bytes(std::span{&stored_, 1})));
    if (fails_) return fail(Errc::io_error, "the state machine cannot write its state");
    const std::vector<std::byte> ballast(std::min(ballast_bytes_, kPieceBytes), kBallast);
    for (std::size_t left = ballast_bytes_; left > 0;) {
      const std::size_t piece = std::min(left, ballast.size());
      PROA_TRY(sink.write(ByteView{ballast}.first(piece)));
      left -= piece;
    }
    return {};
  }

 private:
  Stored stored_;
  std::size_t ballast_bytes_;
  bool fails_;
};

std::vector<std::byte> AppendFsm::snapshot_of(const Appended& state, std::size_t ballast_bytes) {
  const Stored stored{.count = state.count, .chain = state.chain};
  std::vector<std::byte> snapshot(sizeof stored + ballast_bytes, kBallast);
  std::memcpy(snapshot.data(), &stored, sizeof stored);
  return snapshot;
}

Result<std::unique_ptr<Fsm::Snapshot>> AppendFsm::snapshot() {
  if (fails_(Step::snapshot)) return fail(Errc::io_error, "the state machine has no snapshot now");
  const Stored stored{
      .count = state_.count, .chain = state_.chain, .last_applied = last_applied_.value};
  return std::make_unique<Written>(stored, ballast_bytes_, fails_(Step::write));
}

Result<void> AppendFsm::restore(ByteSource& source) {
  PROA_TRY(const std::vector<std::byte> bytes, read_all(source));
  Stored stored;
  const bool is_whole = bytes.size() == sizeof stored + ballast_bytes_ &&
                        std::count(bytes.begin() + sizeof stored, bytes.end(), kBallast) ==
                            static_cast<std::ptrdiff_t>(ballast_bytes_);
  if (!is_whole) return fail(Errc::corrupt, "the snapshot is incomplete");
  std::memcpy(&stored, bytes.data(), sizeof stored);
  // Only the state of a user has no last entry.
  if (!std::exchange(has_failed_to_restore_, false) && stored.last_applied != 0 &&
      fails_(Step::restore)) {
    has_failed_to_restore_ = true;
    if (!detects_damage_) state_ = {};
    return fail(Errc::corrupt, "the state machine refuses the snapshot");
  }
  state_ = {.count = stored.count, .chain = stored.chain};
  last_applied_ = {stored.last_applied};
  oracle_.restored(last_applied_, state_);
  return {};
}

Result<void> AppendFsm::restore(ByteSource& source, LogIndex last) {
  PROA_TRY(restore(source));
  if (storage_ != nullptr) sync(last);
  return {};
}

}  // namespace proa::sim
