#include "kv/batch_runner.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/commands/draft_commands.hpp"
#include "kv/drafts/script_runner.hpp"
#include "kv/integer.hpp"

namespace proa::kv {
namespace {

// Expired keys that an entry removes from each database, and as many fields. One with commands
// removes one more for each. These numbers belong to the level.
constexpr std::size_t kDuePerBatch = 16;
constexpr std::size_t kDuePerEmptyBatch = 256;
// The same for the memory of deleted keys. No reply depends on these.
constexpr std::size_t kClearedPerBatch = 8;
constexpr std::size_t kClearedPerEmptyBatch = 1024;

constexpr std::size_t kShortBatchArgumentsMax = 16;
constexpr std::size_t kStepsPerPrefetch = 32;

/// The replies of a batch may have this much text, or twice the data; and as much in strings.
constexpr std::size_t kReplyTextBytes = std::size_t{256} << 20;
/// Beyond that, a reply may have this much.
constexpr std::size_t kShortReplyBytes = 128;

/// The end of the replies at some moment.
struct RepliesMark {
  std::size_t replies = 0;
  std::size_t text = 0;
  std::size_t inserted = 0;

  static RepliesMark of(const Replies& all) {
    return {all.all.size(), all.bytes.text.size(), all.bytes.inserted.size()};
  }
  void cut(Replies& all) const {
    all.all.resize(replies);
    all.bytes.text.resize(text);
    all.bytes.inserted.resize(inserted);
  }
};

std::string reply_too_long(const Command& command, std::size_t bytes_max) {
  return std::string{command.is_entry() ? "ERR executed, but" : "ERR not executed:"} +
         " the replies to this and the preceding commands have more than " +
         std::to_string(bytes_max >> 20) + " MiB; ask for less at a time";
}

std::uint32_t drafted_microseconds(Args args) {
  return static_cast<std::uint32_t>(parse_integer(args[1]).value_or(0));
}

}  // namespace

std::expected<Keyspace::Turn, Replies::End> BatchRunner::begin_entry(const Batch& batch,
                                                                     const Committed& entry) {
  if (!databases_.log_time) databases_.to_change(0).remember_deletions(previous(entry.index));
  const UnixTime now = databases_.time_at(unix_time(entry.appended_at));
  databases_.log_time = now;
  databases_.has_batches = true;
  clean_up(entry.index, batch.commands);
  if (has_other_users(batch)) return std::unexpected{Replies::End::users_changed};
  if (has_watched_changes(batch, now).value_or(true))
    return std::unexpected{Replies::End::watched_changed};
  return Keyspace::Turn{.index = entry.index, .now = now, .origin = batch.origin};
}

void BatchRunner::apply(const Batch& batch, const Committed& entry, Replies* replies) {
  const auto turn = begin_entry(batch, entry);
  if (!turn) {
    if (replies != nullptr) replies->end = turn.error();
    return;
  }
  if (replies != nullptr) begin_replies(batch, *replies);
  for (std::size_t position = 0; position < batch.steps.size(); ++position) {
    if (replies != nullptr && batch.steps[position].context.is_of_script) {
      run(batch, position, *turn, nullptr);
      const bool is_last = position + 1 == batch.steps.size();
      if (!is_last && !batch.steps[position + 1].context.is_of_script) lap();
      continue;
    }
    Outcome outcome = run(batch, position, *turn, replies);
    if (replies == nullptr || !outcome.wait || replies->all.size() < batch.commands) continue;
    replies->end = Replies::End::waits;
    replies->wait = std::move(outcome.wait);
  }
}

std::optional<Replies> BatchRunner::answer(const Batch& batch, UnixTime now,
                                           std::size_t reply_bytes) {
  if (has_other_users(batch)) return Replies{.end = Replies::End::users_changed};
  now = databases_.time_at(now);
  const std::optional<bool> has_changes = has_watched_changes(batch, now);
  if (!has_changes) return std::nullopt;
  if (*has_changes) return Replies{.end = Replies::End::watched_changed};
  Replies replies;
  begin_replies(batch, replies);
  RepliesMark complete;  // no transaction is open there
  const bool has_scripts = !batch.user.empty();
  const Instant start = has_scripts ? scripts_.now() : Instant{};
  scripts_.begin_transaction();
  for (std::size_t position = 0; position < batch.steps.size(); ++position) {
    Outcome outcome = run(batch, position, {.now = now}, &replies);
    if (outcome.needs.log || outcome.needs.later_time) {
      if (!outcome.needs.log && complete.replies == 0) return std::nullopt;
      if (outcome.needs.log) replies.end = Replies::End::needs_log;
      complete.cut(replies);
      break;
    }
    if (batch.steps[position].context.joins_next) continue;
    const bool is_alone = complete.replies == position;
    if (outcome.wait && (is_alone || position + 1 == batch.steps.size())) {
      replies.end = Replies::End::waits;
      replies.wait = std::move(outcome.wait);
      break;
    }
    complete = RepliesMark::of(replies);
    if (complete.text >= reply_bytes || held_bytes_ > reply_text_max_) break;
    if (has_scripts && scripts_.now() - start >= ScriptRunner::kTurn) break;
    scripts_.begin_transaction();
  }
  return replies;
}

void BatchRunner::touch(const Batch& batch, UnixTime now) {
  for (const Batch::Step& step : batch.steps) {
    keys_.begin({.now = databases_.time_at(now), .database = step.context.database});
    const Args args = batch.args_of(step);
    step.command->find_keys(args, key_positions_);
    for (const std::size_t position : key_positions_)
      keys_.find(args[position]);
  }
}

void BatchRunner::clean_up(LogIndex index, std::size_t commands) {
  const UnixTime now = databases_.now();
  std::uint8_t database = 0;
  for (Table& table : databases_.used()) {
    table.free_cleared(commands == 0 ? kClearedPerEmptyBatch : kClearedPerBatch);
    if (table.has_due(now)) {
      keys_.begin({.index = index, .now = now, .database = database, .may_change = true});
      keys_.erase_due(commands == 0 ? kDuePerEmptyBatch : kDuePerBatch + commands);
      keys_.end();
    }
    ++database;
  }
}

bool BatchRunner::has_other_users(const Batch& batch) const {
  return batch.users_version &&
         *batch.users_version != users_version_of(*databases_.definitions.of(Defined::user));
}

std::optional<bool> BatchRunner::has_watched_changes(const Batch& batch, UnixTime now) {
  for (const WatchedKey& watched : batch.watched) {
    keys_.begin({.now = now, .database = watched.database});
    const bool is_unchanged = keys_.is_unchanged(watched.key, watched.version);
    if (keys_.end().later_time) return std::nullopt;
    if (!is_unchanged) return true;
  }
  return false;
}

void BatchRunner::begin_replies(const Batch& batch, Replies& replies) {
  replies.all.reserve(std::min(batch.commands, batch.steps.size()));
  reply_text_max_ = std::max<std::size_t>(kReplyTextBytes, 2 * databases_.bytes());
  held_.clear();
  held_bytes_ = 0;
  if (clock_) lap_start_ = clock_();
}

BatchRunner::Outcome BatchRunner::run(const Batch& batch, std::size_t position, Keyspace::Turn turn,
                                      Replies* replies) {
  prefetch_if_long(batch, position);
  const Batch::Step& step = batch.steps[position];
  const Command& command = *step.command;
  if (replies == nullptr && !command.is_entry()) return {};

  const RepliesMark start = replies == nullptr ? RepliesMark{} : RepliesMark::of(*replies);
  const std::size_t text_max = std::max(reply_text_max_, start.text + kShortReplyBytes);
  ReplyWriter reply{step.context.protocol, replies == nullptr ? nullptr : &replies->bytes,
                    text_max};
  turn.database = step.context.database;
  turn.reply = &reply;
  Outcome outcome = command.has(kScript)
                        ? Outcome{run_script(batch, step, turn)}
                        : commands_.run(command, batch.args_of(step), turn, position);
  if (replies == nullptr) return outcome;

  if (!reply.is_wanted() || !may_hold(std::span{replies->bytes.inserted}.subspan(start.inserted))) {
    start.cut(*replies);
    ReplyWriter{step.context.protocol, &replies->bytes}.error(
        reply_too_long(command, reply_text_max_));
  }
  const std::uint32_t microseconds = lap();
  const bool is_drafted = command.has(kInternal) && command.name == kReplyCommand;
  replies->close(is_drafted ? drafted_microseconds(batch.args_of(step)) : microseconds);
  return outcome;
}

Keyspace::Needs BatchRunner::run_script(const Batch& batch, const Batch::Step& step,
                                        Keyspace::Turn turn) {
  if (turn.index == LogIndex{}) {
    if (step.command->is_entry()) return {.log = true};
    const ScriptRunner::Outcome outcome = scripts_.run({batch, step, turn, commands_});
    turn.reply->raw(outcome.reply.joined());
    return outcome.needs;
  }
  turn.reply->error(batch.user.empty()
                        ? "ERR not executed: the entry has no room for the result of the script; "
                          "do less in one transaction"
                        : "ERR not executed: the leader could not run the script; send it again");
  return {};
}

/// A string counts once. But each DUMP makes a new one, and so does a change of one that is held.
bool BatchRunner::may_hold(std::span<const ReplyBytes::Inserted> strings) {
  const bool is_full = held_bytes_ > reply_text_max_;
  for (const ReplyBytes::Inserted& one : strings) {
    if (held_.contains(one.bytes.data())) continue;
    if (is_full) return false;
    held_.insert(one.bytes.data());
    held_bytes_ += one.bytes.size();
  }
  return true;
}

/// The microseconds since the last call.
std::uint32_t BatchRunner::lap() {
  if (!clock_) return 0;
  const Instant start = std::exchange(lap_start_, clock_());
  return whole_microseconds(lap_start_ - start);
}

void BatchRunner::add_to_prefetch(const Batch& batch) {
  if (batch.arguments.size() <= kShortBatchArgumentsMax) add_keys(batch, 0);
}

void BatchRunner::prefetch_if_long(const Batch& batch, std::size_t position) {
  if (position % kStepsPerPrefetch != 0 || batch.arguments.size() <= kShortBatchArgumentsMax)
    return;
  add_keys(batch, position);
  prefetch();
}

void BatchRunner::add_keys(const Batch& batch, std::size_t first_step) {
  const std::size_t end = std::min(batch.steps.size(), first_step + kStepsPerPrefetch);
  for (const Batch::Step& step : std::span{batch.steps}.first(end).subspan(first_step)) {
    const Table& table = databases_[step.context.database];
    if (!prefetcher_.takes_keys_of(table)) continue;
    const Args args = batch.args_of(step);
    step.command->find_keys(args, key_positions_);
    for (const std::size_t position : key_positions_)
      prefetcher_.add(table, args[position]);
  }
}

}  // namespace proa::kv
