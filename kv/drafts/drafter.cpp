#include "kv/drafts/drafter.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "kv/commands/draft_commands.hpp"
#include "kv/keys/journal.hpp"
#include "kv/level1/apply.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

/// Of the step with a reply, beside that reply.
constexpr std::size_t kReplyStepFramingBytes = 32;

std::span<const Batch::Step> first_transaction(std::span<const Batch::Step> steps) {
  std::size_t count = 1;
  while (count < steps.size() && steps[count - 1].context.joins_next)
    ++count;
  return steps.first(count);
}

}  // namespace

void Drafter::draft(std::span<const Committed> round, Drafts& drafts) {
  std::size_t end = round.size();
  while (end > 0 && !Batch::has_user(round[end - 1].command))
    --end;
  start_ = scripts_.now();
  round_bytes_ = 0;
  prefetch_short_batches(round.first(end));
  Journal journal{databases_};
  for (std::size_t position = 0; position < end; ++position) {
    const Committed& entry = round[position];
    const bool has_scripts = Batch::has_user(entry.command);
    if (has_scripts && position > 0 && has_done_enough(0)) return drafts.end_before(position);
    Result<void> known = {};
    if (Batch::is_of_level_1(entry.command)) {
      known = run_old(entry);
    } else if (known = batch_.decode(entry.command); known && has_scripts) {
      drafts.replace(position, draft_batch(entry, journal));
    } else if (known) {
      runner_.apply(batch_, entry, nullptr);
    }
    batch_.release_if_large();
    // This server will stop at that entry, and newer ones will run it.
    if (!known && known.error().code == Errc::unsupported_protocol && position + 1 < end)
      return drafts.end_before(position + 1);
  }
}

void Drafter::prefetch_short_batches(std::span<const Committed> round) {
  constexpr std::size_t kShortEntryBytesMax = 256;
  for (const Committed& entry : round.first(std::min(round.size(), Prefetcher::kKeysMax))) {
    if (entry.command.size() <= kShortEntryBytesMax && !Batch::is_of_level_1(entry.command) &&
        batch_.decode(entry.command)) {
      runner_.add_to_prefetch(batch_);
    }
  }
  runner_.prefetch();
}

Result<void> Drafter::run_old(const Committed& entry) {
  if (databases_.has_batches) return {};
  PROA_TRY(level1::apply(entry, false, databases_.to_change(0), databases_.log_time));
  databases_.tidy();
  return {};
}

bool Drafter::has_done_enough(std::size_t open_bytes) {
  return round_bytes_ + open_bytes >= kRoundBytes || scripts_.now() - start_ >= ScriptRunner::kTurn;
}

SharedBytes Drafter::draft_batch(const Committed& entry, Journal& journal) {
  BatchWriter result = BatchWriter::drafted(batch_);
  const auto turn = runner_.begin_entry(batch_, entry);
  for (std::span<const Batch::Step> rest = batch_.steps; turn && !rest.empty();) {
    const std::span<const Batch::Step> steps = first_transaction(rest);
    const std::size_t bytes = bytes_of(steps);
    const bool fits = result.bytes() + bytes <= kBatchBytesMax;
    if (result.commands() > 0 && (!fits || has_done_enough(result.bytes()))) break;
    draft_transaction(steps, *turn, journal, result);
    rest = rest.subspan(steps.size());
  }
  round_bytes_ += result.bytes();
  return result.take();
}

std::size_t Drafter::bytes_of(std::span<const Batch::Step> steps) const {
  std::size_t bytes = 0;
  for (const Batch::Step& step : steps)
    bytes += StepWriter::bytes_of(batch_.args_of(step));
  return bytes;
}

void Drafter::draft_transaction(std::span<const Batch::Step> steps, Keyspace::Turn turn,
                                Journal& journal, BatchWriter& result) {
  scripts_.begin_transaction();
  std::size_t later_bytes = bytes_of(steps);
  for (const Batch::Step& step : steps) {
    runner_.prefetch_if_long(batch_, static_cast<std::size_t>(&step - batch_.steps.data()));
    const Args args = batch_.args_of(step);
    later_bytes -= StepWriter::bytes_of(args);
    if (step.command->has(kScript)) {
      const std::size_t taken = std::min(result.bytes() + later_bytes, kBatchBytesMax);
      draft_script(step, turn, journal, kBatchBytesMax - taken, result);
      continue;
    }
    if (step.command->is_entry()) {
      ReplyWriter no_reply{step.context.protocol, nullptr};
      turn.database = step.context.database;
      turn.reply = &no_reply;
      runner_.commands().run(*step.command, args, turn, result.commands());
    }
    result.add(step.context, args);
  }
}

void Drafter::draft_script(const Batch::Step& step, Keyspace::Turn turn, Journal& journal,
                           std::size_t bytes_max, BatchWriter& result) {
  StepWriter writes;
  ScriptRunner::Draft draft{.journal = journal,
                            .writes = writes,
                            .position = result.commands() + 1,
                            .bytes_max = bytes_max - std::min(bytes_max, kReplyStepFramingBytes)};
  ScriptRunner::Outcome outcome = scripts_.run({batch_, step, turn, runner_.commands(), &draft});
  const std::string microseconds = std::to_string(outcome.microseconds);
  const std::string reply =
      outcome.reply.inserted.empty() ? std::move(outcome.reply.text) : outcome.reply.joined();
  const std::array<std::string_view, 3> args{kReplyCommand, microseconds, reply};
  if (StepWriter::bytes_of(args) + writes.bytes() > bytes_max) {
    // Not even the error fits. `apply` has one for a script that it finds.
    PROA_ASSERT(writes.steps() == 0);
    return result.add(step.context, batch_.args_of(step));
  }
  result.add(step.context, args);
  result.add(writes);
}

}  // namespace proa::kv
