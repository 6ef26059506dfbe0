#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "proa/port/fsm.hpp"
#include "proa/testing/check/command_checker.hpp"

namespace proa::sim {

using testing::AttemptId;

SharedBytes command_of(AttemptId attempt, std::size_t bytes);
AttemptId attempt_of(ByteView command);

/// What a state machine answers: how many commands it has applied, and a hash over all of them.
struct Appended {
  std::uint64_t count = 0;
  std::uint64_t chain = 0;
  friend bool operator==(const Appended&, const Appended&) = default;
};

/// Checks commands, and also the states of the state machines: on all servers the state after a log
/// index is the same, clients are answered with it, and reads return one that existed. Threads:
/// one.
class Oracle : public testing::CommandChecker {
 public:
  explicit Oracle(std::function<void(std::string)> violated);

  void acknowledged(AttemptId attempt, LogIndex index, const Appended& answer);
  /// A state machine has applied a command, and is then in this state.
  void applied(AttemptId attempt, LogIndex index, const Appended& state);
  /// A state machine has restored a snapshot, whose last command is at `last`.
  void restored(LogIndex last, const Appended& state);
  void has_read(std::uint64_t known_before, const Appended& state);

  /// The state for a restore by a user. It counts more commands than any state before, so counts
  /// never decrease.
  Appended new_restore();
  void restore_failed(const Appended& state, const Error& error);

 private:
  struct Restored {
    std::uint64_t chain = 0;
    bool refused = false;
  };
  struct State {
    AttemptId attempt = {};
    Appended appended = {};
  };

  bool exists(const Appended& state) const;
  void add(const Appended& state);
  bool is_by_user(const Appended& state);

  std::vector<State> states_{1};                ///< by log index, after it; holes are not commands
  std::vector<std::uint64_t> chains_{0};        ///< by the number of commands
  std::map<std::uint64_t, Restored> restores_;  ///< by the number of commands
};

/// Appends every command to a list, of which it keeps the length and a hash. Snapshots carry filler
/// bytes, so that writing and sending them takes time.
class AppendFsm final : public Fsm {
 public:
  /// A storage of the state machine's own, which survives its process.
  struct Storage {
    std::uint64_t calls_per_sync = 1;  ///< of apply and configuration_committed
    Appended state = {};
    LogIndex last_applied = {};
    LogIndex durable = {};
  };
  /// `storage` is nullptr, or outlives the state machine.
  AppendFsm(Oracle& oracle, std::size_t ballast_bytes, Storage* storage = nullptr);

  /// `restore`: of a leader's snapshot. It leaves a wrong state, and the next restore succeeds.
  enum class Step : std::uint8_t { snapshot, write, restore };
  void fail_if(std::function<bool(Step)> fails) { fails_ = std::move(fails); }
  /// A failed restore then leaves the state as it is.
  void detect_damage() { detects_damage_ = true; }

  void apply(std::span<const Committed> batch, Responses& responses) override;
  Result<std::unique_ptr<Snapshot>> snapshot() override;
  Result<void> restore(ByteSource& source) override;
  Result<void> restore(ByteSource& source, LogIndex last) override;
  void configuration_committed(LogIndex index, const Configuration&) override { changed(index); }
  LogIndex durable_index() const override { return storage_ ? storage_->durable : LogIndex{}; }
  bool restore_detects_damage() const override { return detects_damage_; }

  /// The content of a snapshot of this state.
  static std::vector<std::byte> snapshot_of(const Appended& state, std::size_t ballast_bytes);

  LogIndex last_applied() const { return last_applied_; }
  const Appended& state() const { return state_; }

 private:
  struct Stored;
  class Written;

  void changed(LogIndex index);
  void sync(LogIndex index);

  Oracle& oracle_;
  std::size_t ballast_bytes_;
  Storage* storage_;
  std::function<bool(Step)> fails_ = [](Step) { return false; };
  bool detects_damage_ = false;
  bool has_failed_to_restore_ = false;
  std::uint64_t calls_ = 0;
  Appended state_ = {};
  LogIndex last_applied_ = {};
};

}  // namespace proa::sim
