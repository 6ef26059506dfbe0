#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "kv/batch.hpp"
#include "kv/command_runner.hpp"
#include "kv/commands/script_host.hpp"
#include "kv/drafts/script_control.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"

namespace proa::kv {

class Journal;

/// Runs the commands with kScript, in drafts and in reads, and keeps them within their limits.
/// Threads: one at a time.
class ScriptRunner final : private ScriptHost {
 public:
  /// After this a draft or a read begins no further command or transaction.
  static constexpr Duration kTurn = std::chrono::milliseconds{50};
  /// ScriptControl::kill does not hit a script before this, so it cannot hit an ordinary one.
  static constexpr Duration kBusyAfter = std::chrono::milliseconds{20};
  /// Without a clock, each call of must_end takes this long.
  static constexpr Duration kTimePerCheck = std::chrono::microseconds{10};
  static constexpr std::size_t kInnerReplyBytesMax = std::size_t{256} << 20;
  static constexpr std::size_t kLogLinesPerSecondMax = 100;
  static constexpr std::size_t kLogTextBytesMax = 1024;

  struct Options {
    Fn<Instant()> clock = {};
    std::shared_ptr<Logger> logger = {};
    std::uint64_t capacity = UINT64_MAX;  ///< see Store::Options
  };

  /// Where the writes of a script go in a draft.
  struct Draft {
    Journal& journal;
    StepWriter& writes;     ///< empty at first
    std::size_t position;   ///< of the first write in the entry
    std::size_t bytes_max;  ///< of the writes and the reply together
  };
  struct Script {
    const Batch& batch;
    const Batch::Step& step;
    Keyspace::Turn turn;      ///< has the index, the time and the origin
    CommandRunner& commands;  ///< runs the inner ones
    Draft* draft = nullptr;   ///< nullptr in a read, which runs only commands with kReadOnly
  };
  struct Outcome {
    ReplyBytes reply = {};
    Keyspace::Needs needs = {};
    std::uint32_t microseconds = 0;
  };

  ScriptRunner(Databases& databases, ScriptControl& control, Options options);
  ~ScriptRunner() override;

  Instant now() { return options_.clock ? options_.clock() : counted_time_; }
  /// The next script is the first of those that share their limits of time and memory.
  void begin_transaction() { has_deadline_ = false; }
  /// A script that must end changes nothing, and its reply is an error. Only an error may exceed
  /// Draft::bytes_max.
  Outcome run(const Script& script);

 private:
  Interpreter& interpreter() override;
  std::string_view user() const override { return script_->batch.user; }
  void run(const Command& command, Context context, Args args, ReplyBytes& reply) override;
  void undo() override;
  ScriptEnd must_end() override;
  std::string error_of(ScriptEnd why) const override;
  bool lacks_memory() const override { return lacks_memory_; }
  void log(LogLevel level, std::string_view text) override;

  void begin(const Script& script);
  void end(ReplyBytes& reply);
  void add_write(Context context, Args args, std::uint64_t bytes_before);
  std::size_t room() const;
  std::uint64_t bytes_with_replaced() const;

  Databases& databases_;
  ScriptControl& control_;
  Options options_;
  EventCollector no_events_ = {};
  CommandRunner outer_;  ///< has the Keyspace of the command with kScript
  std::unique_ptr<Interpreter> interpreter_;
  Instant counted_time_ = {};
  Instant deadline_ = {};
  bool has_deadline_ = false;
  Instant log_second_end_ = {};
  std::size_t log_lines_ = 0;  ///< in that second

  // Of the script that runs.
  const Script* script_ = nullptr;
  Instant start_ = {};
  bool is_busy_ = false;
  bool has_mark_ = false;
  ScriptEnd end_ = ScriptEnd::none;
  Keyspace::Needs needs_ = {};
  bool lacks_memory_ = false;
  std::uint64_t capacity_ = 0;
  std::uint64_t bytes_at_start_ = 0;  ///< with what the journal holds for its transaction
  std::uint64_t added_bytes_ = 0;
};

}  // namespace proa::kv
