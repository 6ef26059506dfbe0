#include <array>
#include <utility>
#include <variant>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/key_transfer.hpp"
#include "kv/integer.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kSameKeyError = "ERR source and destination objects are the same";

void delete_keys(Call& call) {
  std::int64_t deleted = 0;
  for (const std::string_view key : call.args.subspan(1)) {
    if (!call.keys.erase(key)) continue;
    call.keys.changed(key, EventClass::generic, "del");
    ++deleted;
  }
  call.reply.integer(deleted);
}

template <auto kLookUp>
void count_keys(Call& call) {
  std::int64_t found = 0;
  for (const std::string_view key : call.args.subspan(1))
    found += (call.keys.*kLookUp)(key) == nullptr ? 0 : 1;
  call.reply.integer(found);
}

void type_of_key(Call& call) {
  const Record* const record = call.keys.peek(call.args[1]);
  call.reply.simple(record == nullptr ? "none" : name_of(record->type()));
}

void give_new_name(const Call& call, const Record& source) {
  KeyTransfer transfer{source};
  call.keys.erase(call.args[1]);
  transfer.put(call.keys, call.args[2]);
  call.keys.changed(call.args[1], EventClass::generic, "rename_from");
  transfer.announce(call.keys, call.args[2], "rename_to");
}

void rename_key(Call& call) {
  const Record* const source = call.keys.find(call.args[1]);
  if (source == nullptr) return call.reply.error("ERR no such key");
  if (call.args[1] != call.args[2]) give_new_name(call, *source);
  call.reply.ok();
}

void renamenx(Call& call) {
  const Record* const source = call.keys.find(call.args[1]);
  if (source == nullptr) return call.reply.error("ERR no such key");
  const bool is_free = call.keys.peek(call.args[2]) == nullptr;
  if (is_free) give_new_name(call, *source);
  call.reply.integer(is_free ? 1 : 0);
}

/// Nothing: the error is written.
std::optional<std::uint8_t> database_argument(const Call& call, std::size_t at) {
  const auto number = call.integer_in(at, INT32_MIN, INT32_MAX);
  if (!number) return std::nullopt;
  if (*number >= 0 && std::cmp_less(*number, kDatabases)) return static_cast<std::uint8_t>(*number);
  call.reply.error("ERR DB index is out of range");
  return std::nullopt;
}

void copy_key(Call& call) {
  std::optional<std::uint8_t> target = call.keys.database();
  bool replaces = false;
  for (std::size_t at = 3; at < call.args.size(); ++at) {
    if (call.is(at, "REPLACE")) {
      replaces = true;
      continue;
    }
    if (!call.is(at, "DB") || at + 1 == call.args.size()) return call.reply.syntax_error();
    target = database_argument(call, ++at);
    if (!target) return;
  }
  if (*target == call.keys.database() && call.args[1] == call.args[2])
    return call.reply.error(kSameKeyError);
  const Record* const source = call.keys.find(call.args[1]);
  if (source == nullptr) return call.reply.integer(0);
  KeyTransfer transfer{*source};
  call.keys.select(*target);
  if (!replaces && call.keys.peek(call.args[2]) != nullptr) return call.reply.integer(0);
  transfer.put(call.keys, call.args[2]);
  transfer.announce(call.keys, call.args[2], "copy_to");
  call.reply.integer(1);
}

void move_key(Call& call) {
  const std::string_view key = call.args[1];
  const std::uint8_t origin = call.keys.database();
  const auto target = database_argument(call, 2);
  if (!target) return;
  if (*target == origin) return call.reply.error(kSameKeyError);
  const Record* const source = call.keys.find(key);
  if (source == nullptr) return call.reply.integer(0);
  KeyTransfer transfer{*source};
  call.keys.select(*target);
  if (call.keys.peek(key) != nullptr) return call.reply.integer(0);
  transfer.put(call.keys, key);
  call.keys.select(origin);
  call.keys.erase(key);
  call.keys.changed(key, EventClass::generic, "move_from");
  call.keys.select(*target);
  transfer.announce(call.keys, key, "move_to");
  call.reply.integer(1);
}

/// The key of a subcommand. nullptr: the reply is written.
const Record* described_key(const Call& call) {
  const Record* const record = call.keys.peek(call.args[2]);
  if (record == nullptr) call.reply.nil();
  return record;
}

void object_encoding(Call& call) {
  constexpr std::size_t kEmbeddedBytesMax = 41;  // of the name and the string
  const Record* const record = described_key(call);
  if (record == nullptr) return;
  const auto encoding = [&]<class Held>(const Held& held) -> std::string_view {
    if constexpr (std::is_same_v<Held, SharedBytes>) {
      if (parse_integer(text_of(held))) return "int";
      return record->name().size() + held.size() <= kEmbeddedBytesMax ? "embstr" : "raw";
    } else {
      return held.encoding();
    }
  };
  call.reply.bulk(std::visit(encoding, record->value()));
}

void object_refcount(Call& call) {
  if (described_key(call) != nullptr) call.reply.integer(1);
}

bool evicts_by_frequency(const Call& call) {
  const EvictionPolicy policy = call.keys.settings().policy;
  return policy == EvictionPolicy::allkeys_lfu || policy == EvictionPolicy::volatile_lfu;
}

void refuse_untracked(const Call& call, std::string_view reason) {
  call.reply.error("ERR An LFU maxmemory policy is " + std::string{reason} +
                   " not tracked. Please note that when switching between policies at runtime LRU "
                   "and LFU data will take some time to adjust.");
}

void object_idletime(Call& call) {
  const Record* const record = described_key(call);
  if (record == nullptr) return;
  if (evicts_by_frequency(call)) return refuse_untracked(call, "selected, idle time");
  call.reply.integer(call.keys.idle_seconds(*record));
}

void object_freq(Call& call) {
  const Record* const record = described_key(call);
  if (record == nullptr) return;
  if (!evicts_by_frequency(call)) return refuse_untracked(call, "not selected, access frequency");
  call.reply.integer(call.keys.frequency(*record));
}

/// A record knows its size, so SAMPLES has no effect.
void memory_usage(Call& call) {
  for (std::size_t at = 3; at < call.args.size(); at += 2) {
    if (!call.is(at, "SAMPLES") || at + 1 == call.args.size()) return call.reply.syntax_error();
    const auto samples = call.integer(at + 1);
    if (!samples) return;
    if (*samples < 0) return call.reply.syntax_error();
  }
  if (const Record* const record = described_key(call)) call.reply.count(record->bytes());
}

constexpr auto kKeyCommands = std::to_array<Command>({
    {.name = "copy",
     .arity = -3,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kTwoKeys,
     .access = "RO access; OW update",
     .group = Group::generic,
     .since = "6.2.0",
     .syntax = "source:key destination:key destination-db:integer=DB? replace=REPLACE?",
     .summary = "Copies the value of a key to another key.",
     .run = copy_key},
    {.name = "del",
     .arity = -2,
     .flags = kWrite,
     .keys = kAllKeys,
     .access = "RM delete",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key*",
     .summary = "Deletes keys.",
     .tips = "request_policy:multi_shard response_policy:agg_sum",
     .run = delete_keys},
    {.name = "exists",
     .arity = -2,
     .flags = kReadOnly | kFast,
     .keys = kAllKeys,
     .access = "RO",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key*",
     .summary = "Returns how many of the keys exist.",
     .tips = "request_policy:multi_shard response_policy:agg_sum",
     .run = count_keys<&Keyspace::peek>},
    {.name = "memory|usage",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO",
     .group = Group::server,
     .since = "4.0.0",
     .syntax = "key:key count:integer=SAMPLES?",
     .summary = "Returns an estimate of the bytes that a key uses.",
     .run = memory_usage},
    {.name = "move",
     .arity = 3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key db:integer",
     .summary = "Moves a key to another database.",
     .run = move_key},
    {.name = "object",
     .arity = -2,
     .group = Group::generic,
     .since = "2.2.3",
     .summary = "Describes the value of a key."},
    {.name = "object|encoding",
     .arity = 3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO",
     .group = Group::generic,
     .since = "2.2.3",
     .syntax = "key:key",
     .summary = "Returns the name that Redis has for the form of a value.",
     .tips = "nondeterministic_output",
     .run = object_encoding},
    {.name = "object|freq",
     .arity = 3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO",
     .group = Group::generic,
     .since = "4.0.0",
     .syntax = "key:key",
     .summary = "Returns how often a key is used, on a logarithmic scale.",
     .tips = "nondeterministic_output",
     .run = object_freq},
    {.name = "object|help",
     .arity = 2,
     .flags = kLoading | kStale,
     .group = Group::generic,
     .since = "6.2.0",
     .summary = "Lists the subcommands.",
     .run = Call::help},
    {.name = "object|idletime",
     .arity = 3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO",
     .group = Group::generic,
     .since = "2.2.3",
     .syntax = "key:key",
     .summary = "Returns the seconds since a key was last used.",
     .tips = "nondeterministic_output",
     .run = object_idletime},
    {.name = "object|refcount",
     .arity = 3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO",
     .group = Group::generic,
     .since = "2.2.3",
     .syntax = "key:key",
     .summary = "Returns 1 for a key that exists.",
     .tips = "nondeterministic_output",
     .run = object_refcount},
    {.name = "rename",
     .arity = 3,
     .flags = kWrite,
     .keys = kTwoKeys,
     .access = "RW access delete; OW update",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key newkey:key",
     .summary = "Gives a key another name.",
     .run = rename_key},
    {.name = "renamenx",
     .arity = 3,
     .flags = kWrite | kFast,
     .keys = kTwoKeys,
     .access = "RW access delete; OW insert",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key newkey:key",
     .summary = "Gives a key another name that is free.",
     .run = renamenx},
    {.name = "touch",
     .arity = -2,
     .flags = kReadOnly | kFast,
     .keys = kAllKeys,
     .access = "RO",
     .group = Group::generic,
     .since = "3.2.1",
     .syntax = "key:key*",
     .summary = "Counts keys as used, and returns how many exist.",
     .tips = "request_policy:multi_shard response_policy:agg_sum",
     .run = count_keys<&Keyspace::find>},
    {.name = "type",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Returns the type of the value of a key.",
     .run = type_of_key},
    {.name = "unlink",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kAllKeys,
     .access = "RM delete",
     .group = Group::generic,
     .since = "4.0.0",
     .syntax = "key:key*",
     .summary = "Deletes keys.",
     .tips = "request_policy:multi_shard response_policy:agg_sum",
     .run = delete_keys},
});

}  // namespace

std::span<const Command> key_commands() { return kKeyCommands; }

}  // namespace proa::kv
