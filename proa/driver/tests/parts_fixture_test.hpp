#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proa/driver/apply/applier.hpp"
#include "proa/driver/tests/scripted_test.hpp"
#include "proa/driver/turn/errors.hpp"

namespace proa::driver {

/// Records what a part of a Driver asks for.
class RecordingTurn final : public Turn {
 public:
  void step(const core::Input& input) override { inputs.push_back(input); }
  void request_turn() override { ++requests; }
  void at_turn_end(Fn<void()> task) override { tasks.push_back(std::move(task)); }
  void stop_after(Error why) override { failure = std::move(why); }

  void end() {
    for (Fn<void()>& task : std::exchange(tasks, {}))
      task();
  }
  /// Removes and returns the oldest input, which must be of this type.
  template <class I>
  I take() {
    PROA_ASSERT(!inputs.empty());
    const core::Input first = std::move(inputs.front());
    inputs.erase(inputs.begin());
    return std::get<I>(first);
  }

  std::vector<core::Input> inputs;
  std::vector<Fn<void()>> tasks;
  std::optional<Error> failure;
  std::size_t requests = 0;
};

/// The parts of a Driver that most others need, on a simulated runtime whose lanes run nothing
/// inline.
struct PartsOfADriver : ::testing::Test {
  ~PartsOfADriver() override {
    callers.fail_entries_from({}, shutdown_error(Outcome::unknown));
    callers.fail_calls();
    turn.end();
    runtime->kill();  // waiting tasks own the runtime
  }

  /// Runs the loop and the lanes for a millisecond, then ends the turn.
  void settle(Duration time = std::chrono::milliseconds{1}) {
    const Instant until = scheduler.now() + time;
    scheduler.at(until, 0, [] {});
    while (scheduler.now() < until && scheduler.run_next()) {
    }
    turn.end();
  }
  /// A caller whose result goes to `answers`, e.g. `read:ok` or `read:shutdown?` if the outcome is
  /// unknown.
  template <class T>
  Promise<T> caller(std::string name) {
    Promise<T> promise{runtime};
    promise.future().then([this, name = std::move(name)](Result<T> result) {
      if (result) return answers.push_back(name + ":ok");
      const bool is_unknown = result.error().outcome == Outcome::unknown;
      answers.push_back(name + ":" + to_string(result.error().code) + (is_unknown ? "?" : ""));
    });
    return promise;
  }
  std::string answered() {
    std::string text;
    for (const std::string& answer : std::exchange(answers, {}))
      text += (text.empty() ? "" : " ") + answer;
    return text;
  }
  void add_entry(std::uint64_t index, const std::string& name) {
    callers.entries().add({index}, {1}, caller<Applied>(name));
  }

  testing::Scheduler scheduler{1};
  std::shared_ptr<testing::SimRuntime> runtime =
      std::make_shared<testing::SimRuntime>(scheduler, testing::SimRuntimeOptions{}, 1);
  Journal journal;
  std::shared_ptr<ScriptedFsm> fsm = std::make_shared<ScriptedFsm>(journal);
  std::shared_ptr<ScriptedLog> logs = std::make_shared<ScriptedLog>(journal);
  std::shared_ptr<ScriptedSnapshots> snapshots = std::make_shared<ScriptedSnapshots>();
  std::shared_ptr<RecordingLogger> logger = std::make_shared<RecordingLogger>();
  std::unique_ptr<LaneExecutor> fsm_lane = runtime->make_lane(Lane::fsm);
  std::unique_ptr<LaneExecutor> snapshot_lane = runtime->make_lane(Lane::snapshot);
  std::unique_ptr<LaneExecutor> fsm_reader_lane = runtime->make_lane(Lane::reader);
  RecordingTurn turn;
  std::vector<std::string> answers;
  LogCache log_cache{LogIndex{1}};
  Queries queries{runtime, *fsm_lane, turn};
  PendingCallers callers{turn, queries, 3};
  Applier applier{{.runtime = runtime, .fsm = fsm, .logs = logs},
                  {.log_cache = log_cache,
                   .callers = callers,
                   .fsm_lane = *fsm_lane,
                   .reader_lane = *fsm_reader_lane,
                   .turn = turn}};
};

}  // namespace proa::driver
