#include <array>
#include <string>

#include "kv/commands/call.hpp"
#include "kv/commands/deadline_options.hpp"
#include "kv/commands/families.hpp"

namespace proa::kv {
namespace {

/// Returns the error, or an empty text.
std::string take_expire_conditions(const Call& call, DeadlineConditions& given) {
  constexpr std::size_t kShownBytesMax = 128;
  for (std::size_t at = 3; at < call.args.size(); ++at) {
    if (!given.take(call, at))
      return "ERR Unsupported option " + std::string{call.args[at].substr(0, kShownBytesMax)};
  }
  if (given.missing && (given.present || given.later || given.earlier))
    return "ERR NX and XX, GT or LT options at the same time are not compatible";
  if (given.later && given.earlier)
    return "ERR GT and LT options at the same time are not compatible";
  return {};
}

template <TimeForm kForm>
void expire_key(Call& call) {
  DeadlineConditions conditions;
  if (const std::string error = take_expire_conditions(call, conditions); !error.empty())
    return call.reply.error(error);
  const auto time = call.integer(2);
  if (!time) return;
  const auto deadline = deadline_from(*time, kForm, call.keys.now());
  if (!deadline) return invalid_expire_time(call);
  const Record* const record = call.keys.find(call.args[1]);
  const bool changes = record != nullptr && conditions.allow(*deadline, record->deadline());
  if (changes) expire_at(call, *deadline);
  call.reply.integer(changes ? 1 : 0);
}

void persist_key(Call& call) {
  const Record* const record = call.keys.find(call.args[1]);
  call.reply.integer(record != nullptr && remove_deadline(call, *record) ? 1 : 0);
}

template <TimeForm kForm>
void tell_deadline(Call& call) {
  const Record* const record = call.keys.peek(call.args[1]);
  if (record == nullptr) return call.reply.integer(-2);
  if (record->deadline() == UnixTime{}) return call.reply.integer(-1);
  const std::int64_t base = kForm.is_absolute ? 0 : call.keys.now().milliseconds;
  const auto milliseconds = static_cast<std::uint64_t>(record->deadline().milliseconds - base);
  constexpr auto kUnit = static_cast<std::uint64_t>(kForm.unit);
  call.reply.count((milliseconds + kUnit / 2) / kUnit);
}

constexpr auto kExpiryCommands = std::to_array<Command>({
    {.name = "expire",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key seconds:integer condition?{nx=NX xx=XX gt=GT lt=LT}",
     .summary = "Sets the seconds after which a key expires.",
     .run = expire_key<kInSeconds>},
    {.name = "expireat",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::generic,
     .since = "1.2.0",
     .syntax = "key:key unix-time-seconds:unix-time condition?{nx=NX xx=XX gt=GT lt=LT}",
     .summary = "Sets the Unix time when a key expires.",
     .run = expire_key<kAtSeconds>},
    {.name = "expiretime",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::generic,
     .since = "7.0.0",
     .syntax = "key:key",
     .summary = "Returns the Unix time when a key expires.",
     .run = tell_deadline<kAtSeconds>},
    {.name = "persist",
     .arity = 2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::generic,
     .since = "2.2.0",
     .syntax = "key:key",
     .summary = "Makes a key stay until it is deleted.",
     .run = persist_key},
    {.name = "pexpire",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::generic,
     .since = "2.6.0",
     .syntax = "key:key milliseconds:integer condition?{nx=NX xx=XX gt=GT lt=LT}",
     .summary = "Sets the milliseconds after which a key expires.",
     .run = expire_key<kInMilliseconds>},
    {.name = "pexpireat",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::generic,
     .since = "2.6.0",
     .syntax = "key:key unix-time-milliseconds:unix-time condition?{nx=NX xx=XX gt=GT lt=LT}",
     .summary = "Sets the Unix time in milliseconds when a key expires.",
     .run = expire_key<kAtMilliseconds>},
    {.name = "pexpiretime",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::generic,
     .since = "7.0.0",
     .syntax = "key:key",
     .summary = "Returns the Unix time in milliseconds when a key expires.",
     .run = tell_deadline<kAtMilliseconds>},
    {.name = "pttl",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::generic,
     .since = "2.6.0",
     .syntax = "key:key",
     .summary = "Returns the milliseconds until a key expires.",
     .tips = "nondeterministic_output",
     .run = tell_deadline<kInMilliseconds>},
    {.name = "ttl",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Returns the seconds until a key expires.",
     .tips = "nondeterministic_output",
     .run = tell_deadline<kInSeconds>},
});

}  // namespace

std::span<const Command> expiry_commands() { return kExpiryCommands; }

}  // namespace proa::kv
