#include <array>
#include <utility>
#include <vector>

#include "kv/commands/call.hpp"
#include "kv/commands/collection_scan.hpp"
#include "kv/commands/families.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

void dbsize(Call& call) { call.reply.count(call.keys.size()); }

/// The store frees the memory in steps, with either option.
bool has_flush_options(const Call& call) {
  return call.args.size() == 1 ||
         (call.args.size() == 2 && (call.is(1, "ASYNC") || call.is(1, "SYNC")));
}

void flushdb(Call& call) {
  if (!has_flush_options(call)) return call.reply.syntax_error();
  call.keys.clear();
  call.reply.ok();
}

void flushall(Call& call) {
  if (!has_flush_options(call)) return call.reply.syntax_error();
  for (std::size_t database = 0; database < kDatabases; ++database) {
    call.keys.select(static_cast<std::uint8_t>(database));
    call.keys.clear();
  }
  call.reply.ok();
}

void swapdb(Call& call) {
  const auto first = call.integer_in(1, INT32_MIN, INT32_MAX, "ERR invalid first DB index");
  if (!first) return;
  const auto second = call.integer_in(2, INT32_MIN, INT32_MAX, "ERR invalid second DB index");
  if (!second) return;
  if (std::min(*first, *second) < 0 || !std::cmp_less(std::max(*first, *second), kDatabases))
    return call.reply.error("ERR DB index is out of range");
  call.keys.select(static_cast<std::uint8_t>(*first));
  if (*first != *second) call.keys.swap_with(static_cast<std::uint8_t>(*second));
  call.reply.ok();
}

void randomkey(Call& call) {
  const Record* const record = call.keys.random_key(call.random);
  record == nullptr ? call.reply.nil() : call.reply.bulk(record->name());
}

void matching_keys(Call& call) {
  constexpr std::uint64_t kKeysPerStep = 1024;
  ScanRequest request;
  if (call.args[1] != "*") request.pattern = call.args[1];
  const std::size_t mark = call.reply.mark();
  std::uint64_t found = 0;
  const auto add_if_matching = [&](const Record& record) {
    if (!request.accepts(record.name())) return;
    call.reply.bulk(record.name());
    ++found;
  };
  while (call.reply.is_wanted()) {
    request.cursor = call.keys.scan(request.cursor, kKeysPerStep, add_if_matching);
    if (request.cursor == 0) break;
  }
  call.reply.before(mark, &ReplyWriter::array, found);
}

void scan_keys(Call& call) {
  const auto cursor = parse_scan_cursor(call, 1);
  if (!cursor) return;
  const auto request = parse_scan_options(call, 2, *cursor, ScanOption::type);
  if (!request || !call.reply.is_wanted()) return;
  std::vector<std::string_view> names;
  const std::uint64_t next = call.keys.scan(*cursor, request->count, [&](const Record& record) {
    if (request->type && !equal_ignoring_case(*request->type, name_of(record.type()))) return;
    if (request->accepts(record.name())) names.push_back(record.name());
  });
  begin_scan_reply(call.reply, next);
  call.reply.array(names.size());
  for (const std::string_view name : names)
    call.reply.bulk(name);
}

constexpr auto kDatabaseCommands = std::to_array<Command>({
    {.name = "dbsize",
     .arity = 1,
     .flags = kReadOnly | kFast,
     .group = Group::server,
     .since = "1.0.0",
     .summary = "Returns the number of keys in the database.",
     .tips = "request_policy:all_shards response_policy:agg_sum",
     .run = dbsize},
    {.name = "flushall",
     .arity = -1,
     .flags = kWrite | kDangerous,
     .group = Group::server,
     .since = "1.0.0",
     .syntax = "flush-type?{async=ASYNC sync=SYNC}",
     .summary = "Deletes all keys of all databases.",
     .tips = "request_policy:all_shards response_policy:all_succeeded",
     .run = flushall},
    {.name = "flushdb",
     .arity = -1,
     .flags = kWrite | kDangerous,
     .group = Group::server,
     .since = "1.0.0",
     .syntax = "flush-type?{async=ASYNC sync=SYNC}",
     .summary = "Deletes all keys of the database.",
     .tips = "request_policy:all_shards response_policy:all_succeeded",
     .run = flushdb},
    {.name = "keys",
     .arity = 2,
     .flags = kReadOnly | kDangerous,
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "pattern:pattern",
     .summary = "Returns all keys that match a pattern.",
     .tips = "request_policy:all_shards nondeterministic_output_order",
     .run = matching_keys},
    {.name = "randomkey",
     .arity = 1,
     .flags = kReadOnly,
     .group = Group::generic,
     .since = "1.0.0",
     .summary = "Returns one of the keys.",
     .tips = "request_policy:all_shards response_policy:special nondeterministic_output",
     .run = randomkey},
    {.name = "scan",
     .arity = -2,
     .flags = kReadOnly,
     .group = Group::generic,
     .since = "2.8.0",
     .syntax = "cursor:integer pattern:pattern=MATCH? count:integer=COUNT? type:string=TYPE?",
     .summary = "Returns some of the keys and where to go on.",
     .tips = "nondeterministic_output request_policy:special response_policy:special",
     .run = scan_keys},
    {.name = "swapdb",
     .arity = 3,
     .flags = kWrite | kFast | kDangerous,
     .group = Group::server,
     .since = "4.0.0",
     .syntax = "index1:integer index2:integer",
     .summary = "Exchanges the keys of two databases.",
     .run = swapdb},
});

}  // namespace

std::span<const Command> database_commands() { return kDatabaseCommands; }

}  // namespace proa::kv
