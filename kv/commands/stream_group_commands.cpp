#include <array>

#include "kv/commands/families.hpp"
#include "kv/commands/stream_parts.hpp"
#include "kv/commands/stream_reading.hpp"

namespace proa::kv {
namespace {

struct XgroupOptions {
  bool creates_stream = false;
  std::int64_t entries_read = StreamGroup::kUnknown;
};

std::optional<XgroupOptions> parse_xgroup_options(const Call& call) {
  XgroupOptions options;
  for (std::size_t at = 5; at < call.args.size(); ++at) {
    if (call.is(1, "create") && call.is(at, "mkstream")) {
      options.creates_stream = true;
      continue;
    }
    if (!call.is(at, "entriesread") || at + 1 == call.args.size()) {
      reply_subcommand_syntax_error(call, "XGROUP");
      return std::nullopt;
    }
    ++at;
    if (!call.integer(at)) return std::nullopt;
    const auto count = call.integer_in(at, StreamGroup::kUnknown, INT64_MAX,
                                       "ERR value for ENTRIESREAD must be positive or -1");
    if (!count) return std::nullopt;
    options.entries_read = *count;
  }
  return options;
}

Stream* stream_of_xgroup(const Call& call, bool creates = false) {
  if (creates || call.keys.peek(call.args[2]) != nullptr)
    return call.keys.write<Stream>(call.args[2]);
  call.reply.error(
      "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to "
      "use the MKSTREAM option to create an empty stream automatically.");
  return nullptr;
}

void place_group(Call& call, Stream& stream, StreamGroup group, std::int64_t entries_read) {
  const auto added = std::min<std::uint64_t>(stream.history.entries_added, INT64_MAX);
  group.entries_read = std::min(entries_read, static_cast<std::int64_t>(added));
  stream.groups.put(group);
  call.reply.ok();
}

void xgroup_create(Call& call) {
  const std::optional<XgroupOptions> options = parse_xgroup_options(call);
  if (!options) return;
  const bool is_new = call.keys.peek(call.args[2]) == nullptr;
  Stream* stream = stream_of_xgroup(call, options->creates_stream);
  if (stream == nullptr) return;
  if (call.args.size() > 8) return reply_subcommand_syntax_error(call, "XGROUP");
  const auto id = call.is(4, "$") ? stream->history.last_id : parse_stream_id(call, call.args[4]);
  if (!id) return;
  if (stream->groups.find(call.args[3])) {
    return call.reply.error("BUSYGROUP Consumer Group name already exists");
  }
  place_group(call, *stream, {.name = call.args[3], .last_delivered = *id}, options->entries_read);
  if (is_new) return call.keys.changed(call.args[2], EventClass::stream, "xgroup-create");
  call.keys.notify(call.args[2], EventClass::stream, "xgroup-create");
}

void xgroup_setid(Call& call) {
  const std::optional<XgroupOptions> options = parse_xgroup_options(call);
  Stream* stream = options ? stream_of_xgroup(call) : nullptr;
  if (stream == nullptr) return;
  std::optional<StreamGroup> group = group_of_subcommand(call, *stream);
  if (!group) return;
  if (call.args.size() > 7) return reply_subcommand_syntax_error(call, "XGROUP");
  const auto id =
      call.is(4, "$") ? stream->history.last_id : parse_stream_bound(call, call.args[4]);
  if (!id) return;
  group->last_delivered = *id;
  place_group(call, *stream, *group, options->entries_read);
  call.keys.notify(call.args[2], EventClass::stream, "xgroup-setid");
}

void xgroup_destroy(Call& call) {
  Stream* stream = stream_of_xgroup(call);
  if (stream == nullptr) return;
  const std::optional<StreamGroup> group = stream->groups.find(call.args[3]);
  call.reply.integer(group ? 1 : 0);
  if (!group) return;
  stream->groups.erase(*group, call.keys.garbage());
  call.keys.notify(call.args[2], EventClass::stream, "xgroup-destroy");
}

void xgroup_createconsumer(Call& call) {
  Stream* stream = stream_of_xgroup(call);
  if (stream == nullptr) return;
  const std::optional<StreamGroup> group = group_of_subcommand(call, *stream);
  if (!group) return;
  if (stream->groups.find(*group, call.args[4])) return call.reply.integer(0);
  StreamReceiver{call, call.args[2], *stream, *group, call.args[4]}.finish();
  call.reply.integer(1);
}

void xgroup_delconsumer(Call& call) {
  Stream* stream = stream_of_xgroup(call);
  if (stream == nullptr) return;
  const std::optional<StreamGroup> group = group_of_subcommand(call, *stream);
  if (!group) return;
  const std::optional<StreamConsumer> consumer = stream->groups.find(*group, call.args[4]);
  if (!consumer) return call.reply.integer(0);
  call.reply.count(stream->groups.pending_of(*group, consumer->number));
  stream->groups.erase(*group, *consumer);
  call.keys.notify(call.args[2], EventClass::stream, "xgroup-delconsumer");
}

void xack(Call& call) {
  auto* stream = call.keys.write<Stream>(call.args[1]);
  if (stream == nullptr) return;
  const std::optional<StreamGroup> group = stream->groups.find(call.args[2]);
  if (!group) return call.reply.integer(0);
  const Args ids = call.args.subspan(3);
  if (!check_stream_ids(call, ids)) return;
  std::uint64_t acknowledged = 0;
  for (const std::string_view id : ids) {
    if (stream->groups.erase(*group, *stream_id_of(id))) ++acknowledged;
  }
  call.reply.count(acknowledged);
}

constexpr auto kStreamGroupRows = std::to_array<Command>({
    {.name = "xread",
     .arity = -4,
     .flags = kReadOnly | kBlocking,
     .keys = {.find = find_stream_read_keys},
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "count:integer=COUNT? milliseconds:integer=BLOCK? streams=STREAMS(key:key* id*)",
     .summary = "Returns the entries of streams after given ids, and can wait for some.",
     .run = xread},
    {.name = "xreadgroup",
     .arity = -7,
     .flags = kWrite | kBlocking,
     .keys = {.find = find_stream_read_keys},
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "group-block=GROUP(group consumer) count:integer=COUNT? "
               "milliseconds:integer=BLOCK? min-idle-time:integer=CLAIM? noack=NOACK? "
               "streams=STREAMS(key:key* id*)",
     .summary = "Delivers entries of streams to a consumer of a group, and can wait for some.",
     .run = xreadgroup},
    {.name = "xack",
     .arity = -4,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group id*",
     .summary = "Removes entries from the pending ones of a group.",
     .run = xack},
    {.name = "xgroup",
     .arity = -2,
     .group = Group::stream,
     .since = "5.0.0",
     .summary = "Manages the consumer groups of streams."},
    {.name = "xgroup|create",
     .arity = -5,
     .flags = kWrite | kDenyOom,
     .keys = {2, 2, 1},
     .access = "RW insert",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group id-selector{id new-id=$} mkstream=MKSTREAM? "
               "entriesread:integer=ENTRIESREAD?",
     .summary = "Creates a consumer group.",
     .run = xgroup_create},
    {.name = "xgroup|setid",
     .arity = -5,
     .flags = kWrite,
     .keys = {2, 2, 1},
     .access = "RW update",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group id-selector{id new-id=$} entriesread:integer=ENTRIESREAD?",
     .summary = "Sets the id after which a group reads on.",
     .run = xgroup_setid},
    {.name = "xgroup|destroy",
     .arity = 4,
     .flags = kWrite,
     .keys = {2, 2, 1},
     .access = "RW delete",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group",
     .summary = "Deletes a consumer group.",
     .run = xgroup_destroy},
    {.name = "xgroup|createconsumer",
     .arity = 5,
     .flags = kWrite | kDenyOom,
     .keys = {2, 2, 1},
     .access = "RW insert",
     .group = Group::stream,
     .since = "6.2.0",
     .syntax = "key:key group consumer",
     .summary = "Adds a consumer to a group.",
     .run = xgroup_createconsumer},
    {.name = "xgroup|delconsumer",
     .arity = 5,
     .flags = kWrite,
     .keys = {2, 2, 1},
     .access = "RW delete",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group consumer",
     .summary = "Deletes a consumer and its pending entries.",
     .run = xgroup_delconsumer},
    {.name = "xgroup|help",
     .arity = 2,
     .flags = kLoading | kStale,
     .group = Group::stream,
     .since = "5.0.0",
     .summary = "Lists the subcommands.",
     .run = Call::help},
});

}  // namespace

std::span<const Command> stream_group_commands() { return kStreamGroupRows; }

}  // namespace proa::kv
