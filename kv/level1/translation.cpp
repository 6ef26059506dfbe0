#include "kv/level1/translation.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "kv/batch.hpp"
#include "kv/level1/step_parser.hpp"

namespace proa::kv::level1 {
namespace {

using ParsedStep = std::variant<Step, Refusal, NeedsLevel2>;

Refusal needs_level_2(std::string_view what) {
  return {"ERR unsupported by the leader: " + std::string{what} +
          " needs level 2, and the cluster is at level 1; upgrade all servers"};
}

/// Empty: level 1 can express the batch, apart from single commands.
std::string_view excess_of(const Batch& batch) {
  std::size_t steps = 0;
  for (const Batch::Step& step : batch.steps)
    steps += step.command->name == "watch" ? step.count - 1 : 1;
  if (steps > kStepsPerTransactionMax) return "a request of this length";
  const auto fits = [](const kv::WatchedKey& watched) {
    return watched.database == 0 && watched.key.size() <= kKeyBytesMax;
  };
  const bool all_fit =
      batch.watched.size() <= kKeysPerCommandMax && std::ranges::all_of(batch.watched, fits);
  return all_fit ? "" : "WATCH of these keys";
}

/// A Step or a Refusal for each command.
std::vector<ParsedStep> parse_batch(const Batch& batch, std::span<SharedBytes> restored) {
  if (const std::string_view excess = excess_of(batch); !excess.empty())
    return {batch.steps.size(), ParsedStep{needs_level_2(excess)}};
  std::vector<ParsedStep> all;
  std::size_t transaction_begin = 0;
  std::string lacking;  // of this transaction
  for (const Batch::Step& step : batch.steps) {
    all.push_back(parse_step(step.command->name, batch.args_of(step), restored[all.size()]));
    if (std::holds_alternative<NeedsLevel2>(all.back()))
      lacking = "this '" + std::string{step.command->name} + "' command";
    if (step.context.database != 0) lacking = "a database other than 0";
    if (step.context.joins_next && all.size() < batch.steps.size()) continue;
    if (!lacking.empty())
      std::ranges::fill(std::span{all}.subspan(transaction_begin), needs_level_2(lacking));
    lacking.clear();
    transaction_begin = all.size();
  }
  return all;
}

struct RespOfReply {
  ReplyWriter out;

  void operator()(const Ok&) { out.ok(); }
  void operator()(const Nil&) { out.nil(); }
  void operator()(std::int64_t number) { out.integer(number); }
  void operator()(const SharedBytes& value) { out.bulk(value); }
  void operator()(const Refusal& refusal) { out.error(refusal.text); }
  void operator()(const ArrayHead& head) { out.array(head.elements); }
  void operator()(const MapHead& head) { out.map(head.pairs); }
  void operator()(const Word& word) { out.simple(word.text); }
  void operator()(const Values& values) {
    out.array(values.size());
    for (const auto& value : values)
      value ? out.bulk(*value) : out.nil();
  }
  void operator()(const Parts& parts) {
    for (const Part& part : parts.all)
      std::visit(*this, part);
  }
  void operator()(const Replies&) { misfit(); }
  void misfit() {
    out.error("TIMEOUT outcome unknown: the leader's reply does not fit the command");
  }
};

}  // namespace

Result<Translation> Translation::of(ByteView encoded) {
  Batch batch;
  PROA_TRY(batch.decode(encoded));
  Translation translation;
  Command command;
  std::vector<SharedBytes> restored(batch.steps.size());
  for (ParsedStep& parsed : parse_batch(batch, restored)) {
    Asked asked{.protocol = batch.steps[translation.asked_.size()].context.protocol};
    auto* const step = std::get_if<Step>(&parsed);
    if (step == nullptr) {
      asked.error = std::get<Refusal>(std::move(parsed)).text;
    } else if (step->kind == Kind::modified) {
      asked.watched_keys = step->keys.size();
      for (const std::string_view key : step->keys)
        command.steps.push_back({.kind = Kind::modified, .keys = {key}});
    } else {
      command.steps.push_back(std::move(*step));
    }
    translation.asked_.push_back(std::move(asked));
  }
  if (excess_of(batch).empty()) {
    for (const kv::WatchedKey& watched : batch.watched)
      command.watched.push_back({.key = watched.key, .version = watched.version});
  }
  if (command.steps.empty() && command.watched.empty())
    command.steps.push_back({.kind = Kind::expire});
  command.is_transaction =
      !command.watched.empty() || command.steps.size() > 1 || command.steps.front().is_query();
  translation.is_transaction_ = command.is_transaction;
  translation.entry_ = encode_command(command);
  return translation;
}

kv::Replies Translation::replies(const Reply& response) const {
  if (is_transaction_ && std::holds_alternative<Nil>(response))
    return {.end = kv::Replies::End::watched_changed};
  const auto* const of_steps = std::get_if<Replies>(&response);
  std::size_t next = 0;
  kv::Replies replies;
  for (const Asked& asked : asked_) {
    RespOfReply write{{asked.protocol, &replies.bytes}};
    const std::size_t steps = std::max(asked.watched_keys, std::size_t{1});
    if (!asked.error.empty()) {
      write.out.error(asked.error);
    } else if (!is_transaction_ || std::holds_alternative<Refusal>(response)) {
      std::visit(write, response);
    } else if (of_steps != nullptr && next + steps <= of_steps->all.size()) {
      if (asked.watched_keys > 0) write.out.array(steps);
      for (const std::size_t end = next + steps; next < end; ++next)
        std::visit(write, of_steps->all[next]);
    } else {
      write.misfit();
    }
    replies.close();
  }
  return replies;
}

}  // namespace proa::kv::level1
