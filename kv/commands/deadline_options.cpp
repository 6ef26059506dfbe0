#include "kv/commands/deadline_options.hpp"

#include <string>

namespace proa::kv {

std::optional<TimeForm> time_form_at(const Call& call, std::size_t at) {
  if (call.is(at, "EX")) return kInSeconds;
  if (call.is(at, "PX")) return kInMilliseconds;
  if (call.is(at, "EXAT")) return kAtSeconds;
  if (call.is(at, "PXAT")) return kAtMilliseconds;
  return std::nullopt;
}

std::optional<UnixTime> deadline_from(std::int64_t time, TimeForm form, UnixTime now) {
  const std::int64_t base = form.is_absolute ? 0 : now.milliseconds;
  if (__builtin_mul_overflow(time, form.unit, &time)) return std::nullopt;
  if (__builtin_add_overflow(time, base, &time)) return std::nullopt;
  return UnixTime{time == 0 ? -1 : time};
}

void invalid_expire_time(const Call& call) {
  call.reply.error("ERR invalid expire time in '" + std::string{call.command.name} + "' command");
}

std::optional<UnixTime> positive_deadline(const Call& call, std::size_t at, TimeForm form) {
  const auto time = call.integer(at);
  if (!time) return std::nullopt;
  const auto deadline = *time > 0 ? deadline_from(*time, form, call.keys.now()) : std::nullopt;
  if (!deadline) invalid_expire_time(call);
  return deadline;
}

void expire_at(const Call& call, UnixTime deadline) {
  const bool has_passed = deadline <= call.keys.now();
  if (has_passed) {
    call.keys.erase(call.args[1]);
  } else {
    call.keys.set_deadline(call.args[1], deadline);
  }
  call.keys.changed(call.args[1], EventClass::generic, has_passed ? "del" : "expire");
}

bool remove_deadline(const Call& call, const Record& record) {
  if (record.deadline() == UnixTime{}) return false;
  call.keys.set_deadline(call.args[1], {});
  call.keys.changed(call.args[1], EventClass::generic, "persist");
  return true;
}

bool DeadlineConditions::take(const Call& call, std::size_t at) {
  if (call.is(at, "NX")) return missing = true;
  if (call.is(at, "XX")) return present = true;
  if (call.is(at, "GT")) return later = true;
  if (call.is(at, "LT")) return earlier = true;
  return false;
}

bool DeadlineOption::take(const Call& call, std::size_t& at) {
  if (call.is(at, word_)) {
    has_word_ = true;
    return !form_;
  }
  const auto form = time_form_at(call, at);
  if (!form || has_word_ || form_.value_or(*form) != *form || at + 1 == call.args.size())
    return false;
  form_ = form;
  time_at_ = ++at;
  return true;
}

}  // namespace proa::kv
