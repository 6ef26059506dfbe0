#include <algorithm>
#include <array>

#include "kv/commands/call.hpp"
#include "kv/commands/deadline_options.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/lcs.hpp"
#include "kv/integer.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

std::string_view text_or_empty(const Record* record) {
  return record == nullptr ? std::string_view{} : record->text();
}

void reply_string(const Call& call, const Record* record) {
  if (record == nullptr) return call.reply.nil();
  const std::string_view text = record->text();
  if (text.size() < ReplyBytes::kSharedBytesMin) return call.reply.bulk(text);
  if (call.reply.is_wanted()) call.reply.bulk(record->shared_text());
}

void delete_string(const Call& call) {
  if (call.keys.erase(call.args[1])) call.keys.changed(call.args[1], EventClass::generic, "del");
}

void store_string(const Call& call, std::string_view text, UnixTime deadline = {},
                  bool is_new_deadline = false) {
  if (is_new_deadline && deadline <= call.keys.now()) return delete_string(call);
  call.keys.put(call.args[1], text, deadline);
  call.keys.changed(call.args[1], EventClass::string, "set");
  if (is_new_deadline) call.keys.notify(call.args[1], EventClass::generic, "expire");
}

/// NX, XX, IFEQ or IFNE.
struct SetCondition {
  enum class Kind : std::uint8_t { always, missing, present, equal, unequal };
  Kind kind = Kind::always;
  std::string_view compared = {};

  bool compares() const { return kind >= Kind::equal; }
  bool choose(Kind next) {
    if (kind != Kind::always && kind != next) return false;
    kind = next;
    return true;
  }
  // As DeadlineOption::take.
  bool take_existence(const Call& call, std::size_t at) {
    if (call.is(at, "NX")) return choose(Kind::missing);
    return call.is(at, "XX") && choose(Kind::present);
  }
  bool take_comparison(const Call& call, std::size_t& at) {
    const bool wants_equal = call.is(at, "IFEQ");
    if ((!wants_equal && !call.is(at, "IFNE")) || at + 1 == call.args.size()) return false;
    if (!choose(wants_equal ? Kind::equal : Kind::unequal)) return false;
    compared = call.args[++at];
    return true;
  }
  bool is_met_by(const Record* old) const {
    if (old == nullptr) return kind != Kind::present && kind != Kind::equal;
    if (compares()) return (old->text() == compared) == (kind == Kind::equal);
    return kind != Kind::missing;
  }
};

void set_with_options(Call& call) {
  SetCondition condition;
  DeadlineOption expiry{"KEEPTTL"};
  bool replies_old = false;
  for (std::size_t at = 3; at < call.args.size(); ++at) {
    if (call.is(at, "GET")) {
      replies_old = true;
    } else if (!condition.take_existence(call, at) && !expiry.take(call, at) &&
               !condition.take_comparison(call, at)) {
      return call.reply.syntax_error();
    }
  }
  auto deadline = expiry.deadline(call);
  if (!deadline) return;
  const auto old = replies_old || condition.compares() ? call.keys.read_string(call.args[1])
                                                       : call.keys.peek(call.args[1]);
  if (!old) return;
  const bool sets = condition.is_met_by(*old);
  if (replies_old) {
    reply_string(call, *old);
  } else {
    sets ? call.reply.ok() : call.reply.nil();
  }
  if (expiry.has_word() && *old != nullptr) deadline = (*old)->deadline();
  if (sets) store_string(call, call.args[2], *deadline, expiry.has_time());
}

void set_string(Call& call) {
  if (call.args.size() > 3) return set_with_options(call);
  store_string(call, call.args[2]);
  call.reply.ok();
}

void setnx(Call& call) {
  const bool sets = call.keys.find(call.args[1]) == nullptr;
  if (sets) store_string(call, call.args[2]);
  call.reply.integer(sets ? 1 : 0);
}

template <TimeForm kForm>
void setex(Call& call) {
  const auto deadline = positive_deadline(call, 2, kForm);
  if (!deadline) return;
  store_string(call, call.args[3], *deadline, true);
  call.reply.ok();
}

void get_string(Call& call) {
  if (const auto record = call.keys.read_string(call.args[1])) reply_string(call, *record);
}

void getset(Call& call) {
  const auto old = call.keys.read_string(call.args[1]);
  if (!old) return;
  reply_string(call, *old);
  store_string(call, call.args[2]);
}

void getdel(Call& call) {
  const auto old = call.keys.read_string(call.args[1]);
  if (!old) return;
  reply_string(call, *old);
  delete_string(call);
}

void getex(Call& call) {
  DeadlineOption expiry{"PERSIST"};
  for (std::size_t at = 2; at < call.args.size(); ++at) {
    if (!expiry.take(call, at)) return call.reply.syntax_error();
  }
  const auto record = call.keys.read_string(call.args[1]);
  if (!record) return;
  if (*record == nullptr) return call.reply.nil();
  const auto deadline = expiry.deadline(call);
  if (!deadline) return;
  reply_string(call, *record);
  if (expiry.has_time()) expire_at(call, *deadline);
  if (expiry.has_word()) remove_deadline(call, **record);
}

void delex(Call& call) {
  if (call.args.size() != 2 && call.args.size() != 4) return call.wrong_arity();
  const Record* const record = call.keys.peek(call.args[1]);
  if (record == nullptr) return call.reply.integer(0);
  SetCondition condition;
  if (std::size_t at = 2; at < call.args.size()) {
    if (record->type() != Type::string)
      return call.reply.error("ERR Key should be of string type if conditions are specified");
    if (call.is(at, "IFDEQ") || call.is(at, "IFDNE"))
      return call.reply.error("ERR digests are not supported; use IFEQ or IFNE");
    if (!condition.take_comparison(call, at))
      return call.reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  }
  const bool deletes = condition.is_met_by(record);
  if (deletes) delete_string(call);
  call.reply.integer(deletes ? 1 : 0);
}

void mget(Call& call) {
  call.reply.array(call.args.size() - 1);
  for (const std::string_view key : call.args.subspan(1)) {
    const Record* const record = call.keys.find(key);
    reply_string(call, record != nullptr && record->type() == Type::string ? record : nullptr);
  }
}

/// False: a key does not meet the condition, and none is set. Without `deadline` each key keeps its
/// own.
bool set_strings(const Call& call, Args pairs, SetCondition condition,
                 std::optional<UnixTime> deadline) {
  const bool has_condition = condition.kind != SetCondition::Kind::always;
  for (std::size_t at = 0; has_condition && at < pairs.size(); at += 2) {
    if (!condition.is_met_by(call.keys.peek(pairs[at]))) return false;
  }
  const UnixTime given = deadline.value_or(UnixTime{});
  for (std::size_t at = 0; at < pairs.size(); at += 2) {
    const Record* const kept = deadline ? nullptr : call.keys.peek(pairs[at]);
    call.keys.put(pairs[at], pairs[at + 1], kept == nullptr ? given : kept->deadline());
    if (given != UnixTime{}) call.keys.changed(pairs[at], EventClass::generic, "expire");
    call.keys.changed(pairs[at], EventClass::string, "set");
  }
  return true;
}

void mset(Call& call) {
  if (call.args.size() % 2 == 0) return call.wrong_arity();
  set_strings(call, call.args.subspan(1), {}, UnixTime{});
  call.reply.ok();
}

void msetnx(Call& call) {
  if (call.args.size() % 2 == 0) return call.wrong_arity();
  const SetCondition missing{.kind = SetCondition::Kind::missing};
  call.reply.integer(set_strings(call, call.args.subspan(1), missing, UnixTime{}) ? 1 : 0);
}

void msetex(Call& call) {
  const auto count = call.integer_in(1, 1, INT32_MAX, "ERR invalid numkeys value");
  if (!count) return;
  const std::size_t end = 2 + 2 * static_cast<std::size_t>(*count);
  if (end > call.args.size()) return call.reply.error("ERR wrong number of key-value pairs");
  SetCondition condition;
  DeadlineOption expiry{"KEEPTTL"};
  for (std::size_t at = end; at < call.args.size(); ++at) {
    if (!condition.take_existence(call, at) && !expiry.take(call, at))
      return call.reply.syntax_error();
  }
  auto deadline = expiry.deadline(call);
  if (!deadline) return;
  if (expiry.has_word()) deadline.reset();
  call.reply.integer(set_strings(call, call.args.subspan(2, end - 2), condition, deadline) ? 1 : 0);
}

/// The key is absent or a string.
void write_into_string(const Call& call, std::uint64_t offset, std::string_view part,
                       std::string_view event) {
  if (offset + part.size() > kStringBytesMax)
    return call.reply.error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
  const auto bytes = call.keys.write_string(call.args[1], offset + part.size(), offset);
  if (!bytes) return;
  std::ranges::copy(part, bytes->subspan(offset).begin());
  call.reply.count(bytes->size());
  call.keys.changed(call.args[1], EventClass::string, event);
}

void append_to_string(Call& call) {
  if (const auto old = call.keys.read_string(call.args[1]))
    write_into_string(call, text_or_empty(*old).size(), call.args[2], "append");
}

void setrange(Call& call) {
  const auto offset = call.integer(2);
  if (!offset) return;
  if (*offset < 0) return call.reply.error("ERR offset is out of range");
  const auto old = call.keys.read_string(call.args[1]);
  if (!old) return;
  if (call.args[3].empty()) return call.reply.count(text_or_empty(*old).size());
  write_into_string(call, static_cast<std::uint64_t>(*offset), call.args[3], "setrange");
}

std::uint64_t setrange_end(Args args) {
  if (args.size() < 4 || args[3].empty()) return 0;
  const std::int64_t offset = parse_integer(args[2]).value_or(-1);
  const std::uint64_t end = static_cast<std::uint64_t>(offset) + args[3].size();
  return offset < 0 || end > kStringBytesMax ? 0 : end;
}

void string_length(Call& call) {
  if (const auto record = call.keys.read_string(call.args[1]))
    call.reply.count(text_or_empty(*record).size());
}

void getrange(Call& call) {
  const auto first = call.integer(2);
  const auto last = first ? call.integer(3) : std::nullopt;
  if (!last) return;
  const auto record = call.keys.read_string(call.args[1]);
  if (!record) return;
  const std::string_view text = text_or_empty(*record);
  const auto from_start = [&](std::int64_t at) {
    return static_cast<std::size_t>(at < 0 ? std::max<std::int64_t>(at + std::ssize(text), 0) : at);
  };
  const std::size_t begin = from_start(*first);
  const std::size_t end = std::min(from_start(*last) + 1, text.size());
  if ((*first < 0 && *first > *last) || begin >= end) return call.reply.bulk("");
  // A shared part would keep the whole string in memory, and make the next SETRANGE copy it.
  if (end - begin == text.size()) return reply_string(call, *record);
  call.reply.bulk(text.substr(begin, end - begin));
}

constexpr auto kStringCommands = std::to_array<Command>({
    {.name = "append",
     .arity = 3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::string,
     .since = "2.0.0",
     .syntax = "key:key value",
     .summary = "Appends to a string.",
     .run = append_to_string},
    {.name = "delex",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete variable_flags",
     .group = Group::string,
     .since = "8.4.0",
     .syntax = "key:key condition?{ifeq-value:string=IFEQ ifne-value:string=IFNE}",
     .summary = "Deletes a key, or a string that has a certain value.",
     .run = delex},
    {.name = "get",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Returns a string.",
     .run = get_string},
    {.name = "getdel",
     .arity = 2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::string,
     .since = "6.2.0",
     .syntax = "key:key",
     .summary = "Returns a string and deletes it.",
     .run = getdel},
    {.name = "getex",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "6.2.0",
     .syntax = "key:key expiration?{seconds:integer=EX milliseconds:integer=PX "
               "unix-time-seconds:unix-time=EXAT unix-time-milliseconds:unix-time=PXAT "
               "persist=PERSIST}",
     .summary = "Returns a string and sets when it expires.",
     .run = getex},
    {.name = "getrange",
     .arity = 4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::string,
     .since = "2.4.0",
     .syntax = "key:key start:integer end:integer",
     .summary = "Returns a part of a string.",
     .run = getrange},
    {.name = "getset",
     .arity = 3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key value",
     .summary = "Sets a string and returns its old value.",
     .run = getset},
    {.name = "lcs",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kTwoKeys,
     .access = "RO access",
     .group = Group::string,
     .since = "7.0.0",
     .syntax = "key1:key key2:key len=LEN? idx=IDX? min-match-len:integer=MINMATCHLEN? "
               "withmatchlen=WITHMATCHLEN?",
     .summary = "Returns the longest common subsequence of two strings.",
     .run = lcs},
    {.name = "mget",
     .arity = -2,
     .flags = kReadOnly | kFast,
     .keys = kAllKeys,
     .access = "RO access",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key*",
     .summary = "Returns several strings.",
     .tips = "request_policy:multi_shard",
     .run = mget},
    {.name = "mset",
     .arity = -3,
     .flags = kWrite | kDenyOom,
     .keys = {1, -1, 2},
     .access = "OW update",
     .group = Group::string,
     .since = "1.0.1",
     .syntax = "data*(key:key value)",
     .summary = "Sets several strings at once.",
     .tips = "request_policy:multi_shard response_policy:all_succeeded",
     .run = mset},
    {.name = "msetex",
     .arity = -4,
     .flags = kWrite | kDenyOom,
     .keys = {.count_at = 1, .count_step = 2},
     .access = "OW update",
     .group = Group::string,
     .since = "8.4.0",
     .syntax = "numkeys:integer data*(key:key value) condition?{nx=NX xx=XX} "
               "expiration?{seconds:integer=EX milliseconds:integer=PX "
               "unix-time-seconds:unix-time=EXAT unix-time-milliseconds:unix-time=PXAT "
               "keepttl=KEEPTTL}",
     .summary = "Sets several strings and when they expire.",
     .tips = "request_policy:multi_shard response_policy:all_succeeded",
     .run = msetex},
    {.name = "msetnx",
     .arity = -3,
     .flags = kWrite | kDenyOom,
     .keys = {1, -1, 2},
     .access = "OW insert",
     .group = Group::string,
     .since = "1.0.1",
     .syntax = "data*(key:key value)",
     .summary = "Sets several strings if none of the keys exists.",
     .run = msetnx},
    {.name = "psetex",
     .arity = 4,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "OW update",
     .group = Group::string,
     .since = "2.6.0",
     .syntax = "key:key milliseconds:integer value",
     .summary = "Sets a string that expires after some milliseconds.",
     .run = setex<kInMilliseconds>},
    {.name = "set",
     .arity = -3,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW access update variable_flags",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key value condition?{nx=NX xx=XX ifeq-value:string=IFEQ "
               "ifne-value:string=IFNE} get=GET? expiration?{seconds:integer=EX "
               "milliseconds:integer=PX unix-time-seconds:unix-time=EXAT "
               "unix-time-milliseconds:unix-time=PXAT keepttl=KEEPTTL}",
     .summary = "Sets a string.",
     .run = set_string},
    {.name = "setex",
     .arity = 4,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "OW update",
     .group = Group::string,
     .since = "2.0.0",
     .syntax = "key:key seconds:integer value",
     .summary = "Sets a string that expires after some seconds.",
     .run = setex<kInSeconds>},
    {.name = "setnx",
     .arity = 3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "OW insert",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key value",
     .summary = "Sets a string if its key does not exist.",
     .run = setnx},
    {.name = "setrange",
     .arity = 4,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::string,
     .since = "2.2.0",
     .syntax = "key:key offset:integer value",
     .summary = "Writes into a string.",
     .extends_to = setrange_end,
     .run = setrange},
    {.name = "strlen",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::string,
     .since = "2.2.0",
     .syntax = "key:key",
     .summary = "Returns the length of a string.",
     .run = string_length},
    {.name = "substr",
     .arity = 4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key start:integer end:integer",
     .summary = "Returns a part of a string.",
     .run = getrange},
});

}  // namespace

std::span<const Command> string_commands() { return kStringCommands; }

}  // namespace proa::kv
