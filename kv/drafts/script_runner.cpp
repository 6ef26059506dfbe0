#include "kv/drafts/script_runner.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/keys/journal.hpp"
#include "kv/limits.hpp"
#include "kv/scripts/interpreter.hpp"

namespace proa::kv {
namespace {

std::string one_line_for_log(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string line;
  for (const char letter : text.substr(0, ScriptRunner::kLogTextBytesMax)) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte >= ' ' && byte <= '~') {
      line += letter;
    } else {
      line += {'\\', 'x', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
  return text.size() > ScriptRunner::kLogTextBytesMax ? line + "..." : line;
}

/// The end of a reply at some moment.
struct InnerReplyMark {
  explicit InnerReplyMark(ReplyBytes& of)
      : reply(of), text(of.text.size()), inserted(of.inserted.size()), bytes(of.size()) {}
  void cut() const {
    reply.text.resize(text);
    reply.inserted.resize(inserted);
  }

  ReplyBytes& reply;
  std::size_t text;
  std::size_t inserted;
  std::size_t bytes;
};

}  // namespace

ScriptRunner::ScriptRunner(Databases& databases, ScriptControl& control, Options options)
    : databases_(databases),
      control_(control),
      options_(std::move(options)),
      outer_(databases, no_events_) {}

ScriptRunner::~ScriptRunner() = default;

Interpreter& ScriptRunner::interpreter() {
  if (!interpreter_) interpreter_ = std::make_unique<Interpreter>();
  return *interpreter_;
}

ScriptRunner::Outcome ScriptRunner::run(const Script& script) {
  begin(script);
  Outcome outcome;
  if (end_ == ScriptEnd::none) {
    ReplyWriter reply{script.step.context.protocol, &outcome.reply, room()};
    const Keyspace::Turn turn{
        .now = script.turn.now, .database = script.step.context.database, .reply = &reply};
    const Args args = script.batch.args_of(script.step);
    outer_.run(*script.step.command, args, turn, 0, this);
  }
  end(outcome.reply);
  outcome.needs = needs_;
  if (options_.clock) outcome.microseconds = whole_microseconds(now() - start_);
  script_ = nullptr;
  return outcome;
}

void ScriptRunner::begin(const Script& script) {
  script_ = &script;
  start_ = now();
  const bool is_first = !std::exchange(has_deadline_, true);
  if (is_first)
    deadline_ = start_ + std::chrono::milliseconds{databases_.settings->script_milliseconds_max};
  end_ = start_ < deadline_ ? ScriptEnd::none : ScriptEnd::out_of_time;
  has_mark_ = false;
  needs_ = {};
  const ScriptMemory memory = control_.memory.copy();
  const std::uint64_t bytes = databases_.bytes();
  lacks_memory_ = bytes > memory.limit;
  capacity_ = std::min(memory.capacity, options_.capacity);
  bytes_at_start_ = is_first ? bytes : std::max(bytes, bytes_at_start_ + added_bytes_);
  added_bytes_ = 0;
}

void ScriptRunner::end(ReplyBytes& reply) {
  using State = ScriptControl::State;
  bool has_error = end_ != ScriptEnd::none && reply.text.starts_with('-');
  const bool is_killed =
      std::exchange(is_busy_, false) && control_.state.exchange(State::idle) == State::killed;
  if (end_ == ScriptEnd::none && is_killed) end_ = ScriptEnd::killed;
  if (reply.size() > room()) {
    if (end_ == ScriptEnd::none) end_ = ScriptEnd::entry_is_full;
    has_error = false;
  }
  if (end_ == ScriptEnd::none) return;
  undo();
  if (has_error) return;
  reply = {};
  ReplyWriter{script_->step.context.protocol, &reply}.error(error_of(end_));
}

/// For further writes and the reply.
std::size_t ScriptRunner::room() const {
  const Draft* const draft = script_->draft;
  return draft == nullptr ? kBatchBytesMax : draft->bytes_max - draft->writes.bytes();
}

std::string ScriptRunner::error_of(ScriptEnd why) const {
  const std::string start = "ERR the script has changed nothing: ";
  if (why == ScriptEnd::killed)
    return "ERR Script killed by user with SCRIPT KILL... It has changed nothing";
  if (why == ScriptEnd::out_of_room)
    return "OOM the script has changed nothing: its data does not fit into the memory";
  if (why == ScriptEnd::out_of_time) {
    return start + "it and the scripts before it in its transaction took longer than " +
           std::to_string(databases_.settings->script_milliseconds_max) +
           " ms; see busy-reply-threshold";
  }
  return start + "its writes and its reply do not fit into an entry of " +
         std::to_string(kBatchBytesMax >> 20) + " MiB; do less at a time";
}

void ScriptRunner::run(const Command& command, Context context, Args args, ReplyBytes& reply) {
  PROA_ASSERT(!command.has(kScript) && context.database < kDatabases);
  const InnerReplyMark start{reply};
  ReplyWriter writer{context.protocol, &reply, start.text + kInnerReplyBytesMax};
  if (end_ != ScriptEnd::none) return writer.error(error_of(end_));

  Draft* const draft = script_->draft;
  const bool may_write = command.is_entry();
  PROA_ASSERT(!may_write || (draft != nullptr && script_->step.command->is_entry()));
  if (may_write && !std::exchange(has_mark_, true)) draft->journal.mark();
  const std::uint64_t bytes_before = may_write ? bytes_with_replaced() : 0;
  Keyspace::Turn turn = script_->turn;
  if (!may_write) turn.index = {};  // as a read, since it has no position in the entry
  turn.database = context.database;
  turn.reply = &writer;
  const std::size_t position = may_write ? draft->position + draft->writes.steps() : 0;
  const Keyspace::Needs needs = script_->commands.run(command, args, turn, position).needs;
  needs_.log |= needs.log;
  needs_.later_time |= needs.later_time;
  if (may_write && script_->commands.keys().may_have_changed())
    add_write(context, args, bytes_before);

  if (command.has(kPubSub) && !std::string_view{reply.text}.substr(start.text).starts_with('-')) {
    if (const auto counts = control_.subscriber_counts.copy()) {
      start.cut();
      (*counts)(command, args, writer);
    }
  }
  if (reply.size() - start.bytes <= kInnerReplyBytesMax) return;
  start.cut();
  writer.error("ERR the reply to a command of the script has more than " +
               std::to_string(kInnerReplyBytesMax >> 20) + " MiB; ask for less at a time");
}

void ScriptRunner::add_write(Context context, Args args, std::uint64_t bytes_before) {
  if (args.size() > kArgumentsMax || StepWriter::bytes_of(args) > room()) {
    end_ = ScriptEnd::entry_is_full;
    return;
  }
  script_->draft->writes.add({.database = context.database, .is_of_script = true}, args);
  // A deletion makes no room: the journal holds the old value.
  added_bytes_ += std::max(bytes_with_replaced(), bytes_before) - bytes_before;
  if (added_bytes_ > 0 && bytes_at_start_ + added_bytes_ > capacity_) end_ = ScriptEnd::out_of_room;
}

std::uint64_t ScriptRunner::bytes_with_replaced() const {
  return databases_.bytes() + script_->draft->journal.replaced_bytes();
}

void ScriptRunner::undo() {
  if (!has_mark_) return;
  script_->draft->journal.undo();
  script_->draft->writes.clear();
  added_bytes_ = 0;
}

ScriptEnd ScriptRunner::must_end() {
  if (end_ != ScriptEnd::none) return end_;
  counted_time_ = counted_time_ + kTimePerCheck;
  const Instant time = now();
  if (!is_busy_ && time - start_ >= kBusyAfter) {
    is_busy_ = true;
    control_.state = ScriptControl::State::busy;
  }
  if (time >= deadline_) end_ = ScriptEnd::out_of_time;
  if (control_.state == ScriptControl::State::killed) end_ = ScriptEnd::killed;
  return end_;
}

void ScriptRunner::log(LogLevel level, std::string_view text) {
  if (!options_.logger || !options_.logger->enabled(level)) return;
  if (const Instant time = now(); time >= log_second_end_) {
    log_second_end_ = time + std::chrono::seconds{1};
    log_lines_ = 0;
  }
  if (++log_lines_ <= kLogLinesPerSecondMax) {
    options_.logger->log(level, "script: " + one_line_for_log(text));
  } else if (log_lines_ == kLogLinesPerSecondMax + 1) {
    options_.logger->log(level, "scripts log more than " + std::to_string(kLogLinesPerSecondMax) +
                                    " lines a second; the others of this second are dropped");
  }
}

}  // namespace proa::kv
