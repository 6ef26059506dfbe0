#include <array>
#include <string>
#include <vector>

#include "kv/commands/families.hpp"
#include "kv/commands/stream_parts.hpp"

namespace proa::kv {
namespace {

void reply_pending_summary(Call& call) {
  const auto found = existing_group(call, call.args[1], call.args[2]);
  if (!found) return;
  const StreamGroups& groups = found->stream->groups;
  ReplyWriter& reply = call.reply;
  const std::uint64_t total = groups.pending(found->group);
  reply.array(4);
  reply.count(total);
  if (total == 0) {
    reply.nil();
    reply.nil();
    return reply.nil_array();
  }
  const StreamRange range = groups.pending_range(found->group);
  write_stream_id(reply, range.first);
  write_stream_id(reply, range.last);
  const std::size_t mark = reply.mark();
  std::uint64_t consumers = 0;
  groups.for_each_consumer(found->group, [&](const StreamConsumer& consumer) {
    const std::uint64_t count = groups.pending_of(found->group, consumer.number);
    if (count == 0) return true;
    reply.array(2);
    reply.bulk(consumer.name);
    reply.bulk(std::to_string(count));
    ++consumers;
    return true;
  });
  reply.before(mark, &ReplyWriter::array, consumers);
}

struct PendingQuery {
  std::int64_t idle_min = 0;
  StreamRange range = {};
  std::int64_t count_max = 0;
  std::optional<std::string_view> consumer = {};
};

void reply_pending_entries(Call& call, const FoundGroup& found, const PendingQuery& query) {
  const StreamGroups& groups = found.stream->groups;
  const auto consumer = query.consumer ? groups.find(found.group, *query.consumer) : std::nullopt;
  ReplyWriter& reply = call.reply;
  if (query.count_max <= 0 || (query.consumer && !consumer)) return reply.array(0);
  const std::size_t mark = reply.mark();
  std::int64_t count = 0;
  const auto write = [&](const PendingEntry& entry) {
    if (!is_idle_for(call, entry, query.idle_min)) return true;
    reply.array(4);
    write_stream_id(reply, entry.id);
    reply.bulk(groups.name_of(found.group, entry.consumer));
    reply.integer(entry.consumer == 0 ? -1 : idle_milliseconds(call, entry.delivered));
    reply.count(entry.deliveries);
    return ++count < query.count_max && reply.is_wanted();
  };
  consumer ? groups.for_each_pending_of(found.group, consumer->number, query.range, write)
           : groups.for_each_pending(found.group, query.range, write);
  reply.before(mark, &ReplyWriter::array, static_cast<std::uint64_t>(count));
}

void xpending(Call& call) {
  const std::size_t words = call.args.size();
  if (words == 3) return reply_pending_summary(call);
  if (words < 6 || words > 9) return call.reply.syntax_error();
  const std::size_t at = call.is(3, "idle") ? 5 : 3;
  const std::optional<std::int64_t> idle_min = at == 5 ? call.integer(4) : 0;
  if (!idle_min) return;
  if (words < at + 3) return call.reply.syntax_error();
  const std::optional<std::int64_t> count = call.integer(at + 2);
  if (!count) return;
  const auto range = parse_stream_range(call, call.args[at], call.args[at + 1]);
  if (!range) return;
  PendingQuery query{.idle_min = *idle_min, .range = *range, .count_max = *count};
  if (words > at + 3) query.consumer = call.args[at + 3];
  if (const auto found = existing_group(call, call.args[1], call.args[2])) {
    reply_pending_entries(call, *found, query);
  }
}

struct StreamClaim {
  std::int64_t idle_min = 0;
  UnixTime delivered = {};
  std::int64_t deliveries = -1;  ///< negative: they are counted
  bool forces = false;
  bool only_ids = false;
  StreamId last_id = {};

  PendingEntry applied_to(PendingEntry entry) const {
    entry.delivered = delivered;
    if (deliveries >= 0) {
      entry.deliveries = static_cast<std::uint64_t>(deliveries);
    } else if (!only_ids) {
      entry.deliveries = one_more_delivery(entry.deliveries);
    }
    return entry;
  }

  void write(ReplyWriter& reply, const Stream& stream, std::span<const StreamId> ids) const {
    reply.array(ids.size());
    for (const StreamId id : ids) {
      only_ids ? write_stream_id(reply, id) : write_stream_entry(reply, *stream.find(id));
    }
  }
};

/// An option that has its value at `at + 1`.
bool parse_xclaim_value(const Call& call, std::size_t at, StreamClaim& claim) {
  const std::int64_t now = call.keys.now().milliseconds;
  const auto read = [&](std::string_view option) {
    return call.integer(at + 1,
                        "ERR Invalid " + std::string{option} + " option argument for XCLAIM");
  };
  const bool has_value = at + 1 < call.args.size();
  if (has_value && (call.is(at, "idle") || call.is(at, "time"))) {
    const bool is_idle = call.is(at, "idle");
    const std::optional<std::int64_t> time = read(is_idle ? "IDLE" : "TIME");
    if (!time) return false;
    claim.delivered = {now};
    // While the time of the log stands still, that of the primary is later.
    const bool may_be_later = !is_idle && call.keys.is_following();
    if (0 <= *time && *time <= (may_be_later ? kClockMax.milliseconds : now))
      claim.delivered = {is_idle ? now - *time : *time};
    return true;
  }
  if (has_value && call.is(at, "retrycount")) {
    const std::optional<std::int64_t> count = read("RETRYCOUNT");
    if (count) claim.deliveries = *count;
    return count.has_value();
  }
  if (has_value && call.is(at, "lastid")) {
    const std::optional<StreamId> id = parse_stream_id(call, call.args[at + 1]);
    if (id) claim.last_id = *id;
    return id.has_value();
  }
  call.reply.error("ERR Unrecognized XCLAIM option '" + std::string{call.args[at]} + "'");
  return false;
}

bool parse_xclaim_options(const Call& call, std::size_t at, StreamClaim& claim) {
  for (; at < call.args.size(); ++at) {
    if (call.is(at, "force")) {
      claim.forces = true;
    } else if (call.is(at, "justid")) {
      claim.only_ids = true;
    } else if (!parse_xclaim_value(call, at++, claim)) {
      return false;
    }
  }
  return true;
}

void xclaim(Call& call) {
  auto found = existing_group(call, call.args[1], call.args[2]);
  if (!found) return;
  const auto idle_min = call.integer(4, "ERR Invalid min-idle-time argument for XCLAIM");
  if (!idle_min) return;
  std::size_t end = 5;
  while (end < call.args.size() && stream_id_of(call.args[end]))
    ++end;
  StreamClaim claim{.idle_min = *idle_min, .delivered = call.keys.now()};
  if (!parse_xclaim_options(call, end, claim)) return;
  auto* stream = call.keys.write<Stream>(call.args[1]);
  if (stream == nullptr) return;
  StreamGroup& group = found->group;
  if (claim.last_id > group.last_delivered) {
    group.last_delivered = claim.last_id;
    stream->groups.put(group);
  }
  StreamReceiver receiver{call, call.args[1], *stream, group, call.args[3]};
  std::vector<StreamId> claimed;
  for (const std::string_view text : call.args.subspan(5, end - 5)) {
    const StreamId id = *stream_id_of(text);
    const std::optional<PendingEntry> entry = stream->groups.find(group, id);
    if (!stream->contains(id)) {
      stream->groups.erase(group, id);
    } else if (entry ? is_idle_for(call, *entry, claim.idle_min) : claim.forces) {
      receiver.take(claim.applied_to(entry.value_or(PendingEntry{.id = id, .deliveries = 1})));
      claimed.push_back(id);
    }
  }
  receiver.finish();
  claim.write(call.reply, *stream, claimed);
}

/// XAUTOCLAIM looks at so many pending entries for each one that COUNT allows.
constexpr std::int64_t kAttemptsPerClaim = 10;

void claim_idle_entries(Call& call, const StreamClaim& claim, StreamId start, std::int64_t count) {
  const auto found = existing_group(call, call.args[1], call.args[2]);
  Stream* stream = found ? call.keys.write<Stream>(call.args[1]) : nullptr;
  if (stream == nullptr) return;
  StreamReceiver receiver{call, call.args[1], *stream, found->group, call.args[3]};
  std::vector<PendingEntry> chosen;
  StreamId next_start;
  std::int64_t attempts = count * kAttemptsPerClaim;
  stream->groups.for_each_pending(found->group, {.first = start}, [&](const PendingEntry& entry) {
    if (attempts-- == 0 || std::ssize(chosen) == count) {
      next_start = entry.id;
      return false;
    }
    if (is_idle_for(call, entry, claim.idle_min) || !stream->contains(entry.id))
      chosen.push_back(entry);
    return true;
  });
  std::vector<StreamId> claimed;
  std::vector<StreamId> deleted;
  for (const PendingEntry& entry : chosen) {
    if (stream->contains(entry.id)) {
      receiver.take(claim.applied_to(entry));
      claimed.push_back(entry.id);
    } else {
      stream->groups.erase(found->group, entry.id);
      deleted.push_back(entry.id);
    }
  }
  receiver.finish();
  call.reply.array(3);
  write_stream_id(call.reply, next_start);
  claim.write(call.reply, *stream, claimed);
  call.reply.array(deleted.size());
  for (const StreamId id : deleted)
    write_stream_id(call.reply, id);
}

void xautoclaim(Call& call) {
  const auto idle_min = call.integer(4, "ERR Invalid min-idle-time argument for XAUTOCLAIM");
  if (!idle_min) return;
  const std::optional<StreamRange> range = parse_stream_range(call, call.args[5], "+");
  if (!range) return;
  StreamClaim claim{.idle_min = *idle_min, .delivered = call.keys.now()};
  std::optional<std::int64_t> count = 100;
  for (std::size_t at = 6; count && at < call.args.size(); ++at) {
    if (call.is(at, "justid")) {
      claim.only_ids = true;
    } else if (call.is(at, "count") && at + 1 < call.args.size()) {
      count = call.integer_in(++at, 1, INT64_MAX / 16, "ERR COUNT must be > 0");
    } else {
      return call.reply.syntax_error();
    }
  }
  if (count) claim_idle_entries(call, claim, range->first, *count);
}

struct StreamRelease {
  Args ids = {};
  std::optional<std::int64_t> deliveries = {};
  bool forces = false;
};

bool parse_xnack_option(const Call& call, std::size_t& at, StreamRelease& release) {
  const bool has_value = at + 1 < call.args.size();
  if (call.is(at, "force")) return release.forces = true;
  if (has_value && call.is(at, "ids")) {
    const auto ids = parse_counted_ids(call, ++at, "ERR numids must be a positive integer",
                                       "ERR number of IDs doesn't match numids");
    release.ids = ids.value_or(Args{});
    at += release.ids.size();
    return ids.has_value();
  }
  if (has_value && call.is(at, "retrycount")) {
    if (!call.integer(++at)) return false;
    release.deliveries = call.not_negative(at, "ERR Invalid RETRYCOUNT value, must be >= 0");
    return release.deliveries.has_value();
  }
  call.reply.error("ERR Unrecognized XNACK option '" + std::string{call.args[at]} + "'");
  return false;
}

std::uint64_t deliveries_after_xnack(const Call& call, const StreamRelease& release,
                                     std::uint64_t before) {
  if (release.deliveries) return static_cast<std::uint64_t>(*release.deliveries);
  if (call.is(3, "fatal")) return INT64_MAX;
  return call.is(3, "silent") && before > 0 ? before - 1 : before;
}

void xnack(Call& call) {
  const auto found = existing_group(call, call.args[1], call.args[2]);
  if (!found) return;
  if (!call.is(3, "silent") && !call.is(3, "fail") && !call.is(3, "fatal")) {
    return call.reply.error("ERR mode must be SILENT, FAIL, or FATAL");
  }
  StreamRelease release;
  for (std::size_t at = 4; at < call.args.size(); ++at) {
    if (!parse_xnack_option(call, at, release)) return;
  }
  if (release.ids.empty()) return call.reply.error("ERR syntax error, expected IDS keyword");
  if (!check_stream_ids(call, release.ids)) return;
  auto* stream = call.keys.write<Stream>(call.args[1]);
  if (stream == nullptr) return;
  std::uint64_t released = 0;
  for (const std::string_view text : release.ids) {
    const StreamId id = *stream_id_of(text);
    const std::optional<PendingEntry> entry = stream->groups.find(found->group, id);
    if (!entry && !(release.forces && stream->contains(id))) continue;
    const std::uint64_t count =
        deliveries_after_xnack(call, release, entry ? entry->deliveries : 0);
    stream->groups.put(found->group, PendingEntry{.id = id, .deliveries = count});
    ++released;
  }
  call.reply.count(released);
}

constexpr auto kStreamClaimRows = std::to_array<Command>({
    {.name = "xpending",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group filters?(min-idle-time:integer=IDLE? start end count:integer "
               "consumer?)",
     .summary = "Returns the entries that a group has delivered and not seen acknowledged.",
     .tips = "nondeterministic_output",
     .run = xpending},
    {.name = "xclaim",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key group consumer min-idle-time id* ms:integer=IDLE? "
               "unix-time-milliseconds:unix-time=TIME? count:integer=RETRYCOUNT? force=FORCE? "
               "justid=JUSTID? lastid:string=LASTID?",
     .summary = "Gives pending entries to another consumer.",
     .tips = "nondeterministic_output",
     .run = xclaim},
    {.name = "xautoclaim",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::stream,
     .since = "6.2.0",
     .syntax = "key:key group consumer min-idle-time start count:integer=COUNT? justid=JUSTID?",
     .summary = "Gives the next idle pending entries to another consumer.",
     .tips = "nondeterministic_output",
     .run = xautoclaim},
    {.name = "xnack",
     .arity = -7,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::stream,
     .since = "8.8.0",
     .syntax = "key:key group mode{silent=SILENT fail=FAIL fatal=FATAL} ids=IDS(numids:integer "
               "id*) count:integer=RETRYCOUNT? force=FORCE?",
     .summary = "Releases pending entries, so that any consumer can claim them at once.",
     .run = xnack},
});

}  // namespace

std::span<const Command> stream_claim_commands() { return kStreamClaimRows; }

}  // namespace proa::kv
