#include <array>

#include "kv/commands/families.hpp"
#include "kv/commands/stream_parts.hpp"

namespace proa::kv {
namespace {

/// Writes the name of a field of a map; the caller writes its value.
ReplyWriter& info_field(ReplyWriter& reply, std::string_view name) {
  reply.bulk(name);
  return reply;
}

void write_group_progress(ReplyWriter& reply, const Stream& stream, const StreamGroup& group) {
  write_stream_id(info_field(reply, "last-delivered-id"), group.last_delivered);
  reply.bulk("entries-read");
  group.entries_read == StreamGroup::kUnknown ? reply.nil() : reply.integer(group.entries_read);
  reply.bulk("lag");
  const std::optional<std::int64_t> lag = lag_of(stream, group);
  lag ? reply.integer(*lag) : reply.nil();
}

void xinfo_groups(Call& call) {
  const Stream* stream = existing_stream(call, call.args[2]);
  if (stream == nullptr) return;
  ReplyWriter& reply = call.reply;
  reply.array(stream->groups.size());
  stream->groups.for_each([&](const StreamGroup& group) {
    reply.map(6);
    info_field(reply, "name").bulk(group.name);
    info_field(reply, "consumers").count(stream->groups.consumers(group));
    info_field(reply, "pending").count(stream->groups.pending(group));
    write_group_progress(reply, *stream, group);
    return reply.is_wanted();
  });
}

void xinfo_consumers(Call& call) {
  const Stream* stream = existing_stream(call, call.args[2]);
  if (stream == nullptr) return;
  const std::optional<StreamGroup> group = group_of_subcommand(call, *stream);
  if (!group) return;
  ReplyWriter& reply = call.reply;
  reply.array(stream->groups.consumers(*group));
  stream->groups.for_each_consumer(*group, [&](const StreamConsumer& consumer) {
    const bool was_active = consumer.active != StreamConsumer::kNever;
    reply.map(4);
    info_field(reply, "name").bulk(consumer.name);
    info_field(reply, "pending").count(stream->groups.pending_of(*group, consumer.number));
    info_field(reply, "idle").integer(idle_milliseconds(call, consumer.seen));
    info_field(reply, "inactive")
        .integer(was_active ? idle_milliseconds(call, consumer.active) : -1);
    return reply.is_wanted();
  });
}

/// A group in the reply to XINFO STREAM FULL.
struct FullGroupInfo {
  ReplyWriter& reply;
  const Stream& stream;
  const StreamGroup& group;
  std::uint64_t count_max = 0;

  void write() const {
    reply.map(8);
    info_field(reply, "name").bulk(group.name);
    write_group_progress(reply, stream, group);
    const std::uint64_t pending = stream.groups.pending(group);
    info_field(reply, "pel-count").count(pending);
    info_field(reply, "nacked-count").count(stream.groups.pending_of(group, 0));
    stream.groups.for_each_pending(group, {}, begin_pending(pending, /*names_consumers=*/true));
    info_field(reply, "consumers").array(stream.groups.consumers(group));
    stream.groups.for_each_consumer(group, [&](const StreamConsumer& consumer) {
      write(consumer);
      return reply.is_wanted();
    });
  }

  void write(const StreamConsumer& consumer) const {
    reply.map(5);
    info_field(reply, "name").bulk(consumer.name);
    info_field(reply, "seen-time").integer(consumer.seen.milliseconds);
    info_field(reply, "active-time").integer(consumer.active.milliseconds);
    const std::uint64_t pending = stream.groups.pending_of(group, consumer.number);
    info_field(reply, "pel-count").count(pending);
    stream.groups.for_each_pending_of(group, consumer.number, {},
                                      begin_pending(pending, /*names_consumers=*/false));
  }

  /// The result writes the entries of the list.
  StreamGroups::PendingVisit begin_pending(std::uint64_t count, bool names_consumers) const {
    std::uint64_t left = std::min(count, count_max);
    info_field(reply, "pending").array(left);
    return [this, left, names_consumers](const PendingEntry& entry) mutable {
      reply.array(names_consumers ? 4 : 3);
      write_stream_id(reply, entry.id);
      if (names_consumers) reply.bulk(stream.groups.name_of(group, entry.consumer));
      reply.integer(entry.delivered.milliseconds);
      reply.count(entry.deliveries);
      return --left > 0 && reply.is_wanted();
    };
  }
};

void begin_stream_info(const Call& call, const Stream& stream, std::uint64_t further_fields) {
  ReplyWriter& reply = call.reply;
  reply.map(13 + further_fields);
  info_field(reply, "length").count(stream.size());
  // There is no radix tree. Redis would have about these numbers.
  const std::uint64_t blocks = (stream.size() + 99) / 100;
  info_field(reply, "radix-tree-keys").count(blocks);
  info_field(reply, "radix-tree-nodes").count(blocks + 1);
  write_stream_id(info_field(reply, "last-generated-id"), stream.history.last_id);
  write_stream_id(info_field(reply, "max-deleted-entry-id"), stream.history.max_deleted_id);
  info_field(reply, "entries-added").count(stream.history.entries_added);
  write_stream_id(info_field(reply, "recorded-first-entry-id"), stream.first_id());
  const StreamProducers& producers = stream.producers;
  info_field(reply, "idmp-duration").count(producers.limits().seconds);
  info_field(reply, "idmp-maxsize").count(producers.limits().messages);
  info_field(reply, "pids-tracked").count(producers.producers(call.keys.now()));
  info_field(reply, "iids-tracked").count(producers.messages(call.keys.now()));
  info_field(reply, "iids-added").count(producers.added());
  info_field(reply, "iids-duplicates").count(producers.duplicates());
}

void reply_short_stream_info(const Call& call, const Stream& stream) {
  ReplyWriter& reply = call.reply;
  const auto write_entry = [&](std::string_view name, std::uint64_t rank) {
    reply.bulk(name);
    stream.has_entries() ? write_stream_entry(reply, *stream.find(stream.id_at(rank)))
                         : reply.nil();
  };
  begin_stream_info(call, stream, 3);
  info_field(reply, "groups").count(stream.groups.size());
  write_entry("first-entry", 0);
  write_entry("last-entry", stream.size() - 1);
}

void xinfo_stream(Call& call) {
  constexpr std::uint64_t kDefaultCount = 10;
  const Stream* stream = existing_stream(call, call.args[2]);
  if (stream == nullptr) return;
  if (call.args.size() == 3) return reply_short_stream_info(call, *stream);
  const bool has_count = call.args.size() == 6 && call.is(4, "count");
  if (!call.is(3, "full") || (call.args.size() > 4 && !has_count)) {
    return reply_subcommand_syntax_error(call, "XINFO");
  }
  const std::optional<std::int64_t> count = has_count ? call.integer(5) : -1;
  if (!count) return;
  std::uint64_t count_max = *count < 0 ? kDefaultCount : static_cast<std::uint64_t>(*count);
  if (count_max == 0) count_max = UINT64_MAX;
  ReplyWriter& reply = call.reply;
  begin_stream_info(call, *stream, 2);
  write_stream_entries(info_field(reply, "entries"), *stream, {}, count_max);
  info_field(reply, "groups").array(stream->groups.size());
  stream->groups.for_each([&](const StreamGroup& group) {
    FullGroupInfo{reply, *stream, group, count_max}.write();
    return reply.is_wanted();
  });
}

constexpr auto kStreamInfoRows = std::to_array<Command>({
    {.name = "xinfo",
     .arity = -2,
     .group = Group::stream,
     .since = "5.0.0",
     .summary = "Describes streams, their groups and their consumers."},
    {.name = "xinfo|stream",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key full-block?(full=FULL count:integer=COUNT?)",
     .summary = "Describes a stream.",
     .run = xinfo_stream},
    {.name = "xinfo|groups",
     .arity = 3,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key",
     .summary = "Describes the consumer groups of a stream.",
     .run = xinfo_groups},
    {.name = "xinfo|consumers",
     .arity = 4,
     .flags = kReadOnly,
     .keys = {2, 2, 1},
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group",
     .summary = "Describes the consumers of a group.",
     .tips = "nondeterministic_output",
     .run = xinfo_consumers},
    {.name = "xinfo|help",
     .arity = 2,
     .flags = kLoading | kStale,
     .group = Group::stream,
     .since = "5.0.0",
     .summary = "Lists the subcommands.",
     .run = Call::help},
});

}  // namespace

std::span<const Command> stream_info_commands() { return kStreamInfoRows; }

}  // namespace proa::kv
