#include "kv/level1/command_runner.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/decimal.hpp"
#include "kv/keys/prefetcher.hpp"
#include "kv/level1/table_reader.hpp"
#include "kv/integer.hpp"
#include "kv/level1/limits.hpp"

namespace proa::kv {
namespace {

const char* const kTooLong = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

bool is_met(const DeadlineWhen& when, UnixTime deadline, UnixTime old) {
  const bool has_old = old != UnixTime{};
  if (when.missing && has_old) return false;
  if (when.present && !has_old) return false;
  if (when.later && (!has_old || deadline <= old)) return false;
  return !when.earlier || !has_old || deadline < old;
}

bool is_met(SetWhen when, const Item* old, ByteView compare) {
  switch (when) {
    case SetWhen::always:
      return true;
    case SetWhen::missing:
      return old == nullptr;
    case SetWhen::present:
      return old != nullptr;
    case SetWhen::equal:
      return old != nullptr && equal(old->value, compare);
    case SetWhen::unequal:
      return old == nullptr || !equal(old->value, compare);
  }
  return false;
}

}  // namespace

Reply CommandRunner::run(const Command& command) {
  return std::visit(
      [this](const auto& one) -> Reply {
        if constexpr (std::is_same_v<std::remove_cvref_t<decltype(one)>, TransactionCommand>) {
          return run_transaction(one);
        } else {
          return reply_of((*this)(one));
        }
      },
      command);
}

Reply CommandRunner::run_transaction(const TransactionCommand& command) {
  const bool may_run = std::ranges::all_of(
      command.watched, [this](const WatchedKey& watched) { return is_unchanged(watched); });
  if (!may_run) return Nil{};
  Replies replies;
  replies.all.reserve(command.steps.size());
  for (Prefetcher prefetcher{table_}; const Step& step : command.steps) {
    prefetcher.before_part(command.steps, step);
    replies.all.push_back(std::visit(*this, step));
  }
  return replies;
}

bool CommandRunner::is_unchanged(const WatchedKey& watched) const {
  const Item* const item = find(watched.key).item;
  if (item != nullptr) return watched.version == static_cast<std::int64_t>(item->modified.value);
  const bool has_existed = watched.version > 0;
  if (has_existed) return false;
  const LogIndex watched_at{0 - static_cast<std::uint64_t>(watched.version)};
  return table_.modified_before_deletion(watched.key) <= watched_at;
}

StepReply CommandRunner::operator()(const SetCommand& command) {
  const bool needs_old = command.when != SetWhen::always || command.reply_old_value ||
                         command.expiry.kind == ExpiryKind::keep;
  const Table::Found old = needs_old ? find(command.key) : Table::Found{};
  const bool sets = is_met(command.when, old.item, command.compare);
  StepReply reply = sets ? StepReply{Ok{}} : StepReply{Nil{}};
  if (command.reply_count) reply = std::int64_t{sets ? 1 : 0};
  if (command.reply_old_value)
    reply = old.item == nullptr ? StepReply{Nil{}} : StepReply{old.item->value};
  if (sets) {
    put(command.key, SharedBytes::copy_of(command.value),
        deadline_of(command.expiry, old.deadline));
  }
  return reply;
}

StepReply CommandRunner::operator()(const DeleteCommand& command) {
  StepReply old_value = Nil{};
  if (command.reply_old_value) {
    const Item* const old = find(command.keys.front()).item;
    if (old != nullptr) old_value = old->value;
  }
  std::int64_t erased = 0;
  for (Prefetcher prefetcher{table_}; const ByteView& key : command.keys) {
    prefetcher.before_part(command.keys, key);
    const Item* const old = find(key).item;
    if (old == nullptr || !is_met(command.when, old, command.compare)) continue;
    table_.erase(key);
    ++erased;
  }
  return command.reply_old_value ? std::move(old_value) : StepReply{erased};
}

StepReply CommandRunner::operator()(const AddCommand& command) {
  std::int64_t before = 0;
  const Table::Found old = find(command.key);
  if (old.item != nullptr) {
    const auto parsed = parse_integer(text_of(old.item->value));
    if (!parsed) return Refusal{"ERR value is not an integer or out of range"};
    before = *parsed;
  }
  const auto sum = add(before, command.by);
  if (!sum) return Refusal{"ERR increment or decrement would overflow"};
  put(command.key, SharedBytes::copy_of(std::to_string(*sum)), old.deadline);
  return *sum;
}

StepReply CommandRunner::operator()(const AppendCommand& command) {
  const Table::Found old = find(command.key);
  const SharedBytes before = old.item == nullptr ? SharedBytes{} : old.item->value;
  if (before.size() + command.value.size() > kValueBytesMax) return Refusal{kTooLong};
  put(command.key, append(before, command.value), old.deadline);
  return static_cast<std::int64_t>(before.size() + command.value.size());
}

StepReply CommandRunner::operator()(const SetManyCommand& command) {
  Prefetcher prefetcher{table_};
  const bool sets =
      !command.only_if_all_missing || std::ranges::all_of(command.pairs, [&](const auto& pair) {
        prefetcher.before_part(command.pairs, pair);
        return find(pair.first).item == nullptr;
      });
  if (!sets) return std::int64_t{0};
  for (const auto& pair : command.pairs) {
    prefetcher.before_part(command.pairs, pair);
    put(pair.first, SharedBytes::copy_of(pair.second));
  }
  return command.only_if_all_missing ? StepReply{std::int64_t{1}} : StepReply{Ok{}};
}

/// The work that is left decides on later writes, so it follows SetEscapes::before_a_match. If that
/// may give other keys than Redis, the reply comes from a second match.
StepReply CommandRunner::operator()(const QueryStep& step) {
  const std::uint64_t seed = index_.value * kStepsPerTransactionMax + queries_++;
  const Query query = query_of(step);
  const auto answer = [&](std::size_t& work_left, std::size_t& key_bytes_left, SetEscapes escapes) {
    TableReader reader{table_, time_, time_, seed, work_left, escapes};
    StepReply reply = reader.answer(query, key_bytes_left);
    work_left = reader.work_left();
    return reply;
  };
  const std::string_view pattern = text_of(step.pattern);
  if (pattern.find('\\', pattern.find('[')) != std::string_view::npos) {
    std::size_t no_keys = 0;
    answer(work_left_, no_keys, SetEscapes::before_a_match);
    return answer(repeated_work_left_, key_bytes_left_, SetEscapes::everywhere);
  }
  StepReply reply = answer(work_left_, key_bytes_left_, SetEscapes::before_a_match);
  if (step.kind == QueryKind::range) range_copies_.unshare(std::get<SharedBytes>(reply));
  return reply;
}

StepReply CommandRunner::operator()(const ExpireCommand&) { return Ok{}; }

StepReply CommandRunner::operator()(const SetDeadlineCommand& command) {
  const Table::Found old = find(command.key);
  const UnixTime deadline = deadline_of(command.expiry, old.deadline);
  const bool removes = command.expiry.kind == ExpiryKind::never;
  const bool changes =
      old.item != nullptr &&
      (removes ? old.deadline != UnixTime{} : is_met(command.when, deadline, old.deadline));
  StepReply reply = std::int64_t{changes ? 1 : 0};
  if (command.reply_value)
    reply = old.item == nullptr ? StepReply{Nil{}} : StepReply{old.item->value};
  if (changes) put(command.key, SharedBytes{old.item->value}, deadline);
  return reply;
}

StepReply CommandRunner::operator()(const AddDecimalCommand& command) {
  const Table::Found old = find(command.key);
  auto sum =
      add_decimals(old.item == nullptr ? "0" : text_of(old.item->value), text_of(command.by));
  if (const auto* const error = std::get_if<DecimalError>(&sum)) {
    return Refusal{*error == DecimalError::not_finite
                       ? "ERR increment would produce NaN or Infinity"
                       : "ERR value is not a valid float"};
  }
  SharedBytes value = SharedBytes::take(std::get<std::string>(std::move(sum)));
  put(command.key, value, old.deadline);
  return value;
}

StepReply CommandRunner::operator()(const SetRangeCommand& command) {
  const Table::Found old = find(command.key);
  const std::size_t before = old.item == nullptr ? 0 : old.item->value.size();
  if (command.value.empty()) return static_cast<std::int64_t>(before);
  const bool is_too_long = command.offset > kValueBytesMax - command.value.size();
  if (is_too_long) return Refusal{kTooLong};
  const auto offset = static_cast<std::size_t>(command.offset);
  const std::size_t bytes = std::max(before, offset + command.value.size());
  // All bytes count: whether they are copied differs between the servers.
  if (bytes > work_left_) return too_much_work();
  work_left_ -= bytes;
  const SharedBytes none;
  const SharedBytes& value = old.item == nullptr ? none : table_.value_to_overwrite(command.key);
  put(command.key, overwrite(value, offset, command.value), old.deadline);
  return static_cast<std::int64_t>(bytes);
}

StepReply CommandRunner::operator()(const RenameCommand& command) {
  const Table::Found source = find(command.from);
  if (source.item == nullptr) return Refusal{"ERR no such key"};
  const bool is_same = equal(command.from, command.to);
  const bool renames = !is_same && (command.replace || find(command.to).item == nullptr);
  if (renames) {
    const SharedBytes value = source.item->value;
    table_.erase(command.from);
    put(command.to, value, source.deadline);
  }
  return command.replace ? StepReply{Ok{}} : StepReply{std::int64_t{renames ? 1 : 0}};
}

StepReply CommandRunner::operator()(const CopyCommand& command) {
  const Table::Found source = find(command.from);
  const bool copies =
      source.item != nullptr && (command.replace || find(command.to).item == nullptr);
  if (copies) put(command.to, SharedBytes{source.item->value}, source.deadline);
  return std::int64_t{copies ? 1 : 0};
}

StepReply CommandRunner::operator()(const FlushCommand&) {
  table_.clear();
  return Ok{};
}

StepReply CommandRunner::operator()(const RestoreCommand& command) {
  const bool is_busy = !command.replace && find(command.key).item != nullptr;
  if (is_busy) return Refusal{"BUSYKEY Target key name already exists."};
  put(command.key, SharedBytes::copy_of(command.value), deadline_of(command.expiry, {}));
  return Ok{};
}

Table::Found CommandRunner::find(ByteView key) const {
  const Table::Found found = table_.find(key);
  const bool has_expired = found.deadline != UnixTime{} && found.deadline <= time_;
  return has_expired ? Table::Found{} : found;
}

void CommandRunner::put(ByteView key, SharedBytes value, UnixTime deadline) {
  table_.put(key, {.value = std::move(value), .modified = index_}, deadline);
  const bool has_expired = deadline != UnixTime{} && deadline <= time_;
  if (has_expired) table_.erase(key);
}

UnixTime CommandRunner::deadline_of(const Expiry& expiry, UnixTime old) const {
  // UnixTime{} means that there is no deadline. This one has passed, too.
  const auto moment = [](std::int64_t milliseconds) {
    return UnixTime{milliseconds == 0 ? -1 : milliseconds};
  };
  switch (expiry.kind) {
    case ExpiryKind::never:
      return {};
    case ExpiryKind::keep:
      return old;
    case ExpiryKind::after:
      return moment(time_.milliseconds + expiry.milliseconds);
    case ExpiryKind::at:
      return moment(expiry.milliseconds);
  }
  return {};
}

}  // namespace proa::kv
