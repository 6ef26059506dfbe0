#include "kv/level1/apply.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/decimal.hpp"
#include "kv/integer.hpp"
#include "kv/level1/queries.hpp"

namespace proa::kv::level1 {
namespace {

bool meets_condition(const Step& step, const Record* old) {
  switch (step.flags & flag::kCondition) {
    case flag::kIfMissing:
      return old == nullptr;
    case flag::kIfPresent:
      return old != nullptr;
    case flag::kIfEqual:
      return old != nullptr && old->text() == step.text;
    case flag::kIfUnequal:
      return old == nullptr || old->text() != step.text;
    default:
      return true;
  }
}

bool changes_deadline(const Step& step, UnixTime deadline, UnixTime old) {
  if (!step.has(flag::kExpiry)) return old != UnixTime{};
  if (old == UnixTime{}) return !step.has(flag::kIfPresent | flag::kIfLater);
  return !step.has(flag::kIfMissing) && (!step.has(flag::kIfLater) || deadline > old) &&
         (!step.has(flag::kIfEarlier) || deadline < old);
}

UnixTime deadline_or_none(const Record* record) {
  return record == nullptr ? UnixTime{} : record->deadline();
}

StepReply one_or_zero(bool is_one) { return std::int64_t{is_one ? 1 : 0}; }

/// Runs the steps of one entry.
class Runner {
 public:
  Runner(Table& table, LogIndex index, UnixTime time)
      : table_(table), index_(index), time_(time), queries_(table, index, time) {}

  Reply run(Command command, bool is_reply_wanted) {
    if (!command.is_transaction) return reply_of(run(command.steps.front(), is_reply_wanted));
    for (const Watched& watched : command.watched) {
      if (!table_.is_unchanged(KeyView{watched.key}, watched.version, time_)) return Nil{};
    }
    // A query before a write stays: its work decides whether that write is executed.
    while (!is_reply_wanted && !command.steps.empty() && command.steps.back().is_query())
      command.steps.pop_back();
    Replies replies;
    for (const Step& step : command.steps) {
      StepReply reply = run(step, is_reply_wanted);
      if (is_reply_wanted) replies.all.push_back(std::move(reply));
    }
    return replies;
  }

 private:
  StepReply run(const Step& step, bool is_reply_wanted) {
    if (step.is_query()) return queries_.answer(step, is_reply_wanted);
    StepReply reply = write(step, step.keys.empty() ? nullptr : queries_.find(step.keys.front()));
    table_.tidy();
    return reply;
  }

  /// `old` has the first key.
  StepReply write(const Step& step, const Record* old) {
    switch (step.kind) {
      case Kind::set:
        return set(step, old);
      case Kind::remove:
        return remove(step, old);
      case Kind::add:
        return add_integer(step, old);
      case Kind::append:
      case Kind::set_range:
        return write_into(step, old);
      case Kind::set_many:
        return set_many(step);
      case Kind::set_deadline:
        return set_deadline(step, old);
      case Kind::add_decimal:
        return add_decimal(step, old);
      case Kind::rename:
      case Kind::copy:
        return transfer(step, old);
      case Kind::restore:
        return restore(step, old);
      case Kind::flush:
        table_.clear();
        return Ok{};
      default:
        return Ok{};
    }
  }

  StepReply set(const Step& step, const Record* old) {
    const bool sets = meets_condition(step, old);
    StepReply reply = sets ? StepReply{Ok{}} : StepReply{Nil{}};
    if (step.has(flag::kReplyCount)) reply = one_or_zero(sets);
    if (step.has(flag::kReplyOldValue)) reply = value_or_nil(old);
    if (sets) put(step.keys[0], step.values[0], deadline_of(step, old));
    return reply;
  }

  StepReply remove(const Step& step, const Record* first) {
    const bool replies_old = step.has(flag::kReplyOldValue);
    StepReply old_value = value_or_nil(replies_old ? first : nullptr);
    std::int64_t erased = 0;
    for (const std::string_view key : step.keys) {
      const Record* const old = queries_.find(key);
      if (old != nullptr && meets_condition(step, old) && table_.erase(KeyView{key})) ++erased;
    }
    return replies_old ? std::move(old_value) : StepReply{erased};
  }

  StepReply add_integer(const Step& step, const Record* old) {
    const auto before = old == nullptr ? 0 : parse_integer(old->text());
    if (!before) return Refusal{"ERR value is not an integer or out of range"};
    const auto sum = add(*before, step.numbers[0]);
    if (!sum) return Refusal{"ERR increment or decrement would overflow"};
    put(step.keys[0], std::to_string(*sum), deadline_or_none(old));
    return *sum;
  }

  StepReply add_decimal(const Step& step, const Record* old) {
    auto sum = add_decimals(old == nullptr ? "0" : old->text(), step.values[0]);
    if (const auto* const error = std::get_if<DecimalError>(&sum)) {
      return Refusal{*error == DecimalError::not_finite
                         ? "ERR increment would produce NaN or Infinity"
                         : "ERR value is not a valid float"};
    }
    put(step.keys[0], std::get<std::string>(sum), deadline_or_none(old));
    return SharedBytes::take(std::get<std::string>(std::move(sum)));
  }

  StepReply write_into(const Step& step, const Record* old) {
    const bool appends = step.kind == Kind::append;
    const std::string_view part = step.values[0];
    const std::size_t before = old == nullptr ? 0 : old->text().size();
    if (!appends && part.empty()) return static_cast<std::int64_t>(before);
    const std::size_t offset = appends ? before : static_cast<std::size_t>(step.numbers[0]);
    if (offset > kValueBytesMax - part.size())
      return Refusal{"ERR string exceeds maximum allowed size (proto-max-bulk-len)"};
    const std::size_t bytes = std::max(before, offset + part.size());
    if (!appends && !queries_.take_work_of_write(bytes)) return too_much_work();
    if (old == nullptr) put(step.keys[0], "", {});
    std::ranges::copy(
        part, table_.edit_text(KeyView{step.keys[0]}, index_, bytes).subspan(offset).begin());
    return static_cast<std::int64_t>(bytes);
  }

  StepReply set_many(const Step& step) {
    const bool has_condition = step.has(flag::kIfAllMissing);
    const auto exists = [this](std::string_view key) { return queries_.find(key) != nullptr; };
    if (has_condition && std::ranges::any_of(step.keys, exists)) return one_or_zero(false);
    for (std::size_t at = 0; at < step.keys.size(); ++at)
      put(step.keys[at], step.values[at], {});
    return has_condition ? one_or_zero(true) : Ok{};
  }

  StepReply set_deadline(const Step& step, const Record* old) {
    const UnixTime deadline = deadline_of(step, old);
    const bool changes = old != nullptr && changes_deadline(step, deadline, old->deadline());
    StepReply reply = step.has(flag::kReplyValue) ? value_or_nil(old) : one_or_zero(changes);
    if (!changes) return reply;
    table_.set_deadline(KeyView{step.keys[0]}, index_, deadline);
    erase_if_due(step.keys[0], deadline);
    return reply;
  }

  StepReply transfer(const Step& step, const Record* source) {
    const bool renames = step.kind == Kind::rename;
    if (source == nullptr) return renames ? Refusal{"ERR no such key"} : one_or_zero(false);
    const bool is_free = step.has(flag::kReplace) || queries_.find(step.keys[1]) == nullptr;
    const bool writes = is_free && !(renames && step.keys[0] == step.keys[1]);
    if (writes) {
      Value value = source->value();
      const UnixTime deadline = source->deadline();
      if (renames) table_.erase(KeyView{step.keys[0]});
      table_.put(KeyView{step.keys[1]}, std::move(value), index_, deadline);
    }
    return renames && step.has(flag::kReplace) ? Ok{} : one_or_zero(writes);
  }

  StepReply restore(const Step& step, const Record* old) {
    if (old != nullptr && !step.has(flag::kReplace))
      return Refusal{"BUSYKEY Target key name already exists."};
    put(step.keys[0], step.values[0], deadline_of(step, nullptr));
    return Ok{};
  }

  void put(std::string_view key, std::string_view text, UnixTime deadline) {
    table_.put(KeyView{key}, text, index_, deadline);
    erase_if_due(key, deadline);
  }
  /// After the change, so that WATCH sees it.
  void erase_if_due(std::string_view key, UnixTime deadline) {
    if (deadline != UnixTime{} && deadline <= time_) table_.erase(KeyView{key});
  }

  UnixTime deadline_of(const Step& step, const Record* old) const {
    const unsigned expiry = step.flags & flag::kExpiry;
    if (expiry == 0) return {};
    if (expiry == flag::kKeep) return deadline_or_none(old);
    const std::int64_t time = step.numbers[0] + (expiry == flag::kAfter ? time_.milliseconds : 0);
    return {time == 0 ? -1 : time};  // 0 would stand for no deadline
  }

  Table& table_;
  LogIndex index_;
  UnixTime time_;
  Queries queries_;
};

}  // namespace

Result<Reply> apply(const Committed& entry, bool is_reply_wanted, Table& table,
                    std::optional<UnixTime>& log_time) {
  constexpr std::size_t kDueKeysPerEntry = 16;
  constexpr std::size_t kDueKeysPerExpire = 256;
  constexpr std::size_t kClearedKeysPerEntry = 8;
  constexpr std::size_t kClearedKeysPerExpire = 1024;
  Result<Command> command = decode_command(entry.command);
  if (!command && command.error().code == Errc::unsupported_protocol)
    return fail(std::move(command).error());
  if (!command)
    return Reply{Refusal{"ERR the command cannot be decoded: " + command.error().detail}};
  if (log_time || entry.command.front() == std::byte{2}) {
    // Not earlier, since a snapshot of version 1 has no deleted keys.
    if (!log_time) table.remember_deletions(previous(entry.index));
    log_time = std::max(log_time.value_or(UnixTime{}), unix_time(entry.appended_at));
  }
  const UnixTime time = log_time.value_or(UnixTime{});
  const bool only_expires = !command->is_transaction && command->steps[0].kind == Kind::expire;
  table.free_cleared(only_expires ? kClearedKeysPerExpire : kClearedKeysPerEntry);
  table.erase_due(time, only_expires ? kDueKeysPerExpire : kDueKeysPerEntry);
  table.tidy();
  return Runner{table, entry.index, time}.run(*std::move(command), is_reply_wanted);
}

}  // namespace proa::kv::level1
