#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/commands/deadline_options.hpp"
#include "kv/commands/families.hpp"
#include "kv/integer.hpp"

// The commands of hashes that have the option FIELDS.

namespace proa::kv {
namespace {

constexpr UnixTime kPassedFieldDeadline = {1};

/// What the replies say about a field.
enum class FieldReply : std::int8_t {
  missing = -2,
  no_deadline = -1,
  unchanged = 0,
  changed = 1,
  erased = 2
};

/// Writes the error, for a function that then returns nothing.
std::nullopt_t refuse_fields(const Call& call, std::string_view error) {
  call.reply.error(error);
  return std::nullopt;
}

/// The names of `key FIELDS count name...`.
std::optional<Args> parse_plain_fields(const Call& call) {
  if (!call.is(2, "FIELDS")) {
    return refuse_fields(call,
                         "ERR Mandatory argument FIELDS is missing or not at the right position");
  }
  const auto count = parse_integer(call.args[3]).value_or(0);
  if (count < 1) return refuse_fields(call, "ERR Number of fields must be a positive integer");
  if (static_cast<std::uint64_t>(count) != call.args.size() - 4)
    return refuse_fields(call, "ERR The `numfields` parameter must match the number of arguments");
  return call.args.subspan(4);
}

/// The words of `FIELDS count word...` at `at`, with `width` words for each field.
std::optional<Args> parse_field_list(const Call& call, std::size_t at, std::size_t width,
                                     std::string_view wrong_count) {
  if (at + 1 == call.args.size()) {
    call.wrong_arity();
    return std::nullopt;
  }
  const auto count = parse_integer(call.args[at + 1]).value_or(0);
  if (count < 1 || count > INT32_MAX) return refuse_fields(call, wrong_count);
  const Args rest = call.args.subspan(at + 2);
  if (static_cast<std::uint64_t>(count) > rest.size() / width)
    return refuse_fields(call, "ERR wrong number of arguments");
  return rest.first(static_cast<std::size_t>(count) * width);
}

/// Never UnixTime{}, which stands for no deadline.
std::optional<UnixTime> parse_field_deadline(const Call& call, std::size_t at, TimeForm form) {
  const auto time = call.integer(at);
  if (!time) return std::nullopt;
  if (*time < 0) return refuse_fields(call, "ERR invalid expire time, must be >= 0");
  const auto deadline = deadline_from(*time, form, call.keys.now());
  if (!deadline || *deadline > Hash::kDeadlineMax) {
    invalid_expire_time(call);
    return std::nullopt;
  }
  return deadline;
}

/// Reads options that may come before or after FIELDS. `Options` has `fields`, `fields_at` to read
/// them, and `take`, which reads any other option and returns the position after it.
template <class Options>
std::optional<Options> parse_around_fields(const Call& call, std::size_t at, Options options) {
  while (at < call.args.size()) {
    if (!call.is(at, "FIELDS")) {
      const auto next = options.take(call, at);
      if (!next) return std::nullopt;
      at = *next;
      continue;
    }
    if (!options.fields.empty())
      return refuse_fields(call, "ERR FIELDS keyword specified multiple times");
    const auto fields = options.fields_at(call, at);
    if (!fields) return std::nullopt;
    options.fields = *fields;
    at += 2 + fields->size();
  }
  if (options.fields.empty()) return refuse_fields(call, "ERR missing FIELDS argument");
  return options;
}

std::nullopt_t refuse_unknown_field_option(const Call& call, std::size_t at) {
  return refuse_fields(call, "ERR unknown argument: " + std::string(call.args[at]));
}

/// Of HEXPIRE and its relatives.
struct FieldExpiryOptions {
  Args fields = {};
  DeadlineConditions conditions = {};

  static std::optional<Args> fields_at(const Call& call, std::size_t at) {
    if (at + 2 >= call.args.size())
      return refuse_fields(call, "ERR FIELDS requires at least numfields and one field argument");
    return parse_field_list(call, at, 1, "ERR Parameter `numFields` should be greater than 0");
  }

  std::optional<std::size_t> take(const Call& call, std::size_t at) {
    if (conditions.take(call, at)) return at + 1;
    return refuse_unknown_field_option(call, at);
  }
};

/// Of HGETEX and HSETEX.
struct FieldAccessOptions {
  bool sets = false;
  Args fields = {};
  std::optional<UnixTime> deadline = {};  ///< nothing: it is kept. UnixTime{}: it is removed
  bool has_time_option = false;
  std::optional<bool> must_exist = {};  ///< FXX or FNX

  std::optional<Args> fields_at(const Call& call, std::size_t at) const {
    return parse_field_list(call, at, sets ? 2 : 1, "ERR invalid number of fields");
  }

  std::optional<std::size_t> take(const Call& call, std::size_t at) {
    if (sets && (call.is(at, "FXX") || call.is(at, "FNX"))) {
      if (must_exist.has_value())
        return refuse_fields(call, "ERR Only one of FXX or FNX arguments can be specified");
      must_exist = call.is(at, "FXX");
      return at + 1;
    }
    const std::string_view word = sets ? "KEEPTTL" : "PERSIST";
    const auto form = time_form_at(call, at);
    if (!form && !call.is(at, word)) return refuse_unknown_field_option(call, at);
    if (std::exchange(has_time_option, true)) {
      return refuse_fields(call, "ERR Only one of EX, PX, EXAT, PXAT or " + std::string(word) +
                                     " arguments can be specified");
    }
    if (!form) {
      deadline = sets ? std::nullopt : std::optional(UnixTime{});
      return at + 1;
    }
    if (at + 1 == call.args.size()) return refuse_fields(call, "ERR missing expire time");
    deadline = parse_field_deadline(call, at + 1, *form);
    return deadline ? std::optional(at + 2) : std::nullopt;
  }
};

bool field_deadline_has_passed(const Call& call, UnixTime deadline) {
  return deadline != UnixTime{} && deadline <= std::max(call.keys.now(), kPassedFieldDeadline);
}

/// The field exists. UnixTime{} removes its deadline, and one that has passed removes the field.
FieldReply change_field_deadline(const Call& call, Hash& hash, const Hash::Field& field,
                                 UnixTime deadline) {
  if (field_deadline_has_passed(call, deadline)) {
    hash.erase(field.name, call.keys.now());
    return FieldReply::erased;
  }
  if (deadline == UnixTime{} && !field.has_deadline()) return FieldReply::no_deadline;
  hash.set_deadline(field.name, deadline);
  return FieldReply::changed;
}

void field_deadlines_changed(Call& call, UnixTime deadline) {
  const bool erases = field_deadline_has_passed(call, deadline);
  const std::string_view event = deadline == UnixTime{} ? "hpersist" : "hexpire";
  call.keys.changed(call.args[1], EventClass::hash, erases ? "hdel" : event);
}

void change_field_deadlines(Call& call, Hash& hash, const FieldExpiryOptions& options,
                            UnixTime deadline) {
  bool has_changed = false;
  call.reply.array(options.fields.size());
  for (const std::string_view name : options.fields) {
    const auto field = hash.find(name, call.keys.now());
    FieldReply result = field ? FieldReply::unchanged : FieldReply::missing;
    if (field && options.conditions.allow(deadline, field->deadline))
      result = change_field_deadline(call, hash, *field, deadline);
    has_changed = has_changed || result >= FieldReply::changed;
    call.reply.integer(std::to_underlying(result));
  }
  if (has_changed) field_deadlines_changed(call, deadline);
}

template <TimeForm kForm>
void hexpire(Call& call) {
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const auto deadline = parse_field_deadline(call, 2, kForm);
  if (!deadline) return;
  const auto options = parse_around_fields(call, 3, FieldExpiryOptions{});
  if (!options) return;
  const auto [missing, present, later, earlier] = options->conditions;
  if (std::ranges::count(std::array{missing, present, later, earlier}, true) > 1)
    return call.reply.error("ERR Multiple condition flags specified");
  change_field_deadlines(call, *hash, *options, *deadline);
}

void hpersist(Call& call) {
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  if (const auto names = parse_plain_fields(call))
    change_field_deadlines(call, *hash, {.fields = *names}, UnixTime{});
}

/// Rounds seconds up.
template <TimeForm kForm>
void httl(Call& call) {
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const auto names = parse_plain_fields(call);
  if (!names) return;
  const std::int64_t start = kForm.is_absolute ? 0 : call.keys.now().milliseconds;
  call.reply.array(names->size());
  for (const std::string_view name : *names) {
    const auto field = hash->find(name, call.keys.now());
    if (field && field->has_deadline()) {
      call.reply.integer((field->deadline.milliseconds - start + kForm.unit - 1) / kForm.unit);
    } else {
      call.reply.integer(std::to_underlying(field ? FieldReply::no_deadline : FieldReply::missing));
    }
  }
}

/// Replies with the value of each field, and then gives it the deadline, if there is one.
void get_fields_and_expire(Call& call, Hash& hash, Args names, std::optional<UnixTime> deadline) {
  bool has_changed = false;
  call.reply.array(names.size());
  for (const std::string_view name : names) {
    const auto field = hash.find(name, call.keys.now());
    field ? call.reply.bulk(field->value) : call.reply.nil();
    if (field && deadline &&
        change_field_deadline(call, hash, *field, *deadline) >= FieldReply::changed)
      has_changed = true;
  }
  if (has_changed) field_deadlines_changed(call, *deadline);
}

void hgetex(Call& call) {
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  if (const auto options = parse_around_fields(call, 2, FieldAccessOptions{}))
    get_fields_and_expire(call, *hash, options->fields, options->deadline);
}

void hgetdel(Call& call) {
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  if (const auto names = parse_plain_fields(call))
    get_fields_and_expire(call, *hash, *names, kPassedFieldDeadline);
}

void hsetex(Call& call) {
  const auto options =
      parse_around_fields(call, 2, FieldAccessOptions{.sets = true, .deadline = UnixTime{}});
  if (!options) return;
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const UnixTime now = call.keys.now();
  const Args pairs = options->fields;
  for (std::size_t at = 0; options->must_exist.has_value() && at < pairs.size(); at += 2) {
    if (hash->find(pairs[at], now).has_value() != *options->must_exist)
      return call.reply.integer(0);
  }
  for (std::size_t at = 0; at < pairs.size(); at += 2) {
    Hash::Field field = {pairs[at], pairs[at + 1], options->deadline.value_or(UnixTime{})};
    if (!options->deadline) field.deadline = hash->find(field.name, now).value_or(field).deadline;
    field_deadline_has_passed(call, field.deadline) ? hash->erase(field.name, now)
                                                    : hash->set(field, now);
  }
  call.keys.changed(call.args[1], EventClass::hash, "hset");
  if (options->deadline.value_or(UnixTime{}) != UnixTime{})
    field_deadlines_changed(call, *options->deadline);
  call.reply.integer(1);
}
constexpr auto kHashDeadlineCommands = std::to_array<Command>({
    {.name = "hexpire",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key seconds:integer condition?{nx=NX xx=XX gt=GT lt=LT} "
               "fields=FIELDS(numfields:integer field*)",
     .summary = "Lets fields expire after some seconds.",
     .run = hexpire<kInSeconds>},
    {.name = "hexpireat",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key unix-time-seconds:unix-time condition?{nx=NX xx=XX gt=GT lt=LT} "
               "fields=FIELDS(numfields:integer field*)",
     .summary = "Lets fields expire at a Unix time in seconds.",
     .run = hexpire<kAtSeconds>},
    {.name = "hexpiretime",
     .arity = -5,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key fields=FIELDS(numfields:integer field*)",
     .summary = "Returns the deadlines of fields as Unix times in seconds.",
     .run = httl<kAtSeconds>},
    {.name = "hgetdel",
     .arity = -5,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::hash,
     .since = "8.0.0",
     .syntax = "key:key fields=FIELDS(numfields:integer field*)",
     .summary = "Returns the values of fields and deletes them.",
     .run = hgetdel},
    {.name = "hgetex",
     .arity = -5,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::hash,
     .since = "8.0.0",
     .syntax = "key:key expiration?{seconds:integer=EX milliseconds:integer=PX "
               "unix-time-seconds:unix-time=EXAT unix-time-milliseconds:unix-time=PXAT "
               "persist=PERSIST} fields=FIELDS(numfields:integer field*)",
     .summary = "Returns the values of fields and changes their deadlines.",
     .run = hgetex},
    {.name = "hpersist",
     .arity = -5,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key fields=FIELDS(numfields:integer field*)",
     .summary = "Removes the deadlines of fields.",
     .run = hpersist},
    {.name = "hpexpire",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key milliseconds:integer condition?{nx=NX xx=XX gt=GT lt=LT} "
               "fields=FIELDS(numfields:integer field*)",
     .summary = "Lets fields expire after some milliseconds.",
     .run = hexpire<kInMilliseconds>},
    {.name = "hpexpireat",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key unix-time-milliseconds:unix-time condition?{nx=NX xx=XX gt=GT lt=LT} "
               "fields=FIELDS(numfields:integer field*)",
     .summary = "Lets fields expire at a Unix time in milliseconds.",
     .run = hexpire<kAtMilliseconds>},
    {.name = "hpexpiretime",
     .arity = -5,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key fields=FIELDS(numfields:integer field*)",
     .summary = "Returns the deadlines of fields as Unix times in milliseconds.",
     .run = httl<kAtMilliseconds>},
    {.name = "hpttl",
     .arity = -5,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key fields=FIELDS(numfields:integer field*)",
     .summary = "Returns the milliseconds until fields expire.",
     .tips = "nondeterministic_output",
     .run = httl<kInMilliseconds>},
    {.name = "hsetex",
     .arity = -6,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "8.0.0",
     .syntax = "key:key condition?{fnx=FNX fxx=FXX} expiration?{seconds:integer=EX "
               "milliseconds:integer=PX unix-time-seconds:unix-time=EXAT "
               "unix-time-milliseconds:unix-time=PXAT keepttl=KEEPTTL} "
               "fields=FIELDS(numfields:integer data*(field value))",
     .summary = "Sets fields together with their deadline.",
     .run = hsetex},
    {.name = "httl",
     .arity = -5,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "7.4.0",
     .syntax = "key:key fields=FIELDS(numfields:integer field*)",
     .summary = "Returns the seconds until fields expire.",
     .tips = "nondeterministic_output",
     .run = httl<kInSeconds>},
});

}  // namespace

std::span<const Command> hash_deadline_commands() { return kHashDeadlineCommands; }

}  // namespace proa::kv
