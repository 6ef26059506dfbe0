#include <array>
#include <string>
#include <utility>

#include "kv/commands/families.hpp"
#include "kv/commands/hyperloglog.hpp"
#include "kv/commands/stream_addition.hpp"
#include "kv/commands/stream_deletion.hpp"
#include "kv/commands/stream_parts.hpp"
#include "kv/data/stream_item.hpp"

namespace proa::kv {
namespace {

/// The name that IDMPAUTO gives a message: a hash of 128 bits that ignores the order of the fields.
StreamItem automatic_message_name(Args fields) {
  StreamItem name;
  for (const std::uint64_t seed : {1U, 2U}) {
    std::uint64_t sum = 0;
    for (std::size_t at = 0; at < fields.size(); at += 2) {
      sum += murmur_hash(fields[at + 1], murmur_hash(fields[at], seed << 32U));
    }
    name.number(sum);
  }
  return name;
}

std::optional<StreamId> new_stream_id(const Call& call, const StreamAddition& addition,
                                      StreamId last) {
  const std::optional<StreamId> next = last.next();
  if (!next) {
    call.reply.error("ERR The stream has exhausted the last possible ID, unable to add more items");
    return std::nullopt;
  }
  if (!addition.milliseconds) {
    return std::max(*next, {static_cast<std::uint64_t>(call.keys.now().milliseconds), 0});
  }
  const std::uint64_t sequence = addition.milliseconds == last.milliseconds ? next->sequence : 0;
  const StreamId id{*addition.milliseconds, addition.sequence.value_or(sequence)};
  if (id > last) return id;
  call.reply.error(
      "ERR The ID specified in XADD is equal or smaller than the target stream top item");
  return std::nullopt;
}

std::uint64_t trim_and_tell(Call& call, Stream& stream, const StreamTrim& trim) {
  const std::uint64_t deleted = trim_stream(stream, trim, call.keys.garbage());
  if (deleted > 0) call.keys.changed(call.args[1], EventClass::stream, "xtrim");
  return deleted;
}

void add_stream_entry(Call& call, Stream& stream, const StreamAddition& addition) {
  const UnixTime now = call.keys.now();
  if (const auto known = addition.message && !addition.milliseconds
                             ? stream.producers.find(*addition.message, now)
                             : std::nullopt) {
    stream.producers.count_duplicate();
    return write_stream_id(call.reply, *known);
  }
  const std::optional<StreamId> id = new_stream_id(call, addition, stream.history.last_id);
  if (!id) return;
  stream.append(*id, addition.fields);
  stream.producers.forget_some(now);
  if (addition.message) stream.producers.add(*addition.message, *id);
  write_stream_id(call.reply, *id);
  call.keys.changed(call.args[1], EventClass::stream, "xadd");
  if (addition.trim) trim_and_tell(call, stream, *addition.trim);
}

void xadd(Call& call) {
  std::optional<StreamAddition> addition = parse_stream_addition(call);
  if (!addition) return;
  if (addition->fields.empty() || addition->fields.size() % 2 != 0) return call.wrong_arity();
  if (addition->milliseconds == 0U && addition->sequence == 0U) {
    return call.reply.error("ERR The ID specified in XADD must be greater than 0-0");
  }
  if (!addition->creates && call.keys.peek(call.args[1]) == nullptr) return call.reply.nil();
  auto* stream = call.keys.write<Stream>(call.args[1]);
  if (stream == nullptr) return;
  if (!addition->message || !addition->message->name.empty()) {
    return add_stream_entry(call, *stream, *addition);
  }
  const StreamItem name = automatic_message_name(addition->fields);
  addition->message->name = *name;
  add_stream_entry(call, *stream, *addition);
}

void xtrim(Call& call) {
  const std::optional<StreamTrim> trim = parse_stream_trim(call);
  if (!trim) return;
  auto* stream = call.keys.write<Stream>(call.args[1]);
  if (stream != nullptr) call.reply.count(trim_and_tell(call, *stream, *trim));
}

void xlen(Call& call) {
  if (const auto* stream = call.keys.read<Stream>(call.args[1])) call.reply.count(stream->size());
}

void reply_stream_range(Call& call, bool backwards) {
  const auto range =
      parse_stream_range(call, call.args[backwards ? 3 : 2], call.args[backwards ? 2 : 3]);
  if (!range) return;
  std::optional<std::int64_t> count = INT64_MAX;
  for (std::size_t at = 4; at < call.args.size(); at += 2) {
    if (!call.is(at, "count") || at + 1 == call.args.size()) return call.reply.syntax_error();
    count = call.integer(at + 1);
    if (!count) return;
  }
  const std::optional<const Stream*> stream = find_stream(call, call.args[1]);
  if (!stream) return;
  if (*stream == nullptr) return call.reply.array(0);
  if (*count <= 0) return call.reply.nil_array();
  write_stream_entries(call.reply, **stream, *range, static_cast<std::uint64_t>(*count), backwards);
}

void xrange(Call& call) { reply_stream_range(call, /*backwards=*/false); }
void xrevrange(Call& call) { reply_stream_range(call, /*backwards=*/true); }

void xdel(Call& call) {
  if (call.keys.peek(call.args[1]) == nullptr) return call.reply.count(0);
  auto* stream = call.keys.write<Stream>(call.args[1]);
  const Args ids = call.args.subspan(2);
  if (stream == nullptr || !check_stream_ids(call, ids)) return;
  const std::uint64_t before = stream->size();
  for (const std::string_view id : ids) {
    delete_stream_entry(*stream, *stream_id_of(id), StreamReferences::keep);
  }
  call.reply.count(before - stream->size());
  if (stream->size() < before) call.keys.changed(call.args[1], EventClass::stream, "xdel");
}

struct StreamDeletions {
  std::optional<StreamReferences> references = {};
  Args ids = {};
};

std::optional<StreamDeletions> parse_stream_deletions(const Call& call, std::size_t at) {
  StreamDeletions parsed;
  for (; at < call.args.size(); ++at) {
    if (call.is(at, "ids") && at + 1 < call.args.size()) {
      const auto ids =
          parse_counted_ids(call, ++at, "ERR Number of IDs must be a positive integer",
                            "ERR The `numids` parameter must match the number of arguments");
      if (!ids) return std::nullopt;
      parsed.ids = *ids;
      at += ids->size();
    } else if (!parsed.references && stream_references_of(call.args[at])) {
      parsed.references = stream_references_of(call.args[at]);
    } else {
      call.reply.syntax_error();
      return std::nullopt;
    }
  }
  if (!parsed.ids.empty()) return parsed;
  call.reply.error("ERR IDS option is required");
  return std::nullopt;
}

/// With a group it deletes only entries that are pending there, and acknowledges them first.
void delete_listed_entries(Call& call, bool has_group) {
  auto* stream = call.keys.write<Stream>(call.args[1]);
  if (stream == nullptr) return;
  const auto parsed = parse_stream_deletions(call, has_group ? 3 : 2);
  if (!parsed) return;
  const auto group = has_group ? stream->groups.find(call.args[2]) : std::nullopt;
  const bool exists = has_group ? group.has_value() : call.keys.peek(call.args[1]) != nullptr;
  if (exists && !check_stream_ids(call, parsed->ids)) return;
  const StreamReferences references = parsed->references.value_or(StreamReferences::keep);
  const auto delete_one = [&](StreamId id) {
    if (!group) return delete_stream_entry(*stream, id, references);
    if (!stream->groups.erase(*group, id)) return StreamDeletion::absent;
    return std::max(delete_stream_entry(*stream, id, references), StreamDeletion::deleted);
  };
  const std::uint64_t before = stream->size();
  call.reply.array(parsed->ids.size());
  for (const std::string_view id : parsed->ids) {
    const StreamDeletion result = exists ? delete_one(*stream_id_of(id)) : StreamDeletion::absent;
    call.reply.integer(std::to_underlying(result));
  }
  if (stream->size() < before) call.keys.changed(call.args[1], EventClass::stream, "xdel");
}

void xdelex(Call& call) { delete_listed_entries(call, /*has_group=*/false); }
void xackdel(Call& call) { delete_listed_entries(call, /*has_group=*/true); }

struct NewStreamHistory {
  StreamId last_id = {};
  StreamId max_deleted_id = {};  ///< 0-0: it stays
  std::optional<std::uint64_t> entries_added = {};
};

bool parse_xsetid_option(const Call& call, std::size_t at, NewStreamHistory& history) {
  const bool has_value = at + 1 < call.args.size();
  if (has_value && call.is(at, "entriesadded")) {
    const std::optional<std::int64_t> count = call.integer(at + 1);
    if (!count) return false;
    history.entries_added = static_cast<std::uint64_t>(*count);
    if (*count >= 0) return true;
    call.reply.error("ERR entries_added must be positive");
  } else if (has_value && call.is(at, "maxdeletedid")) {
    const std::optional<StreamId> id = parse_stream_id(call, call.args[at + 1]);
    if (!id) return false;
    history.max_deleted_id = *id;
    if (*id <= history.last_id) return true;
    call.reply.error(
        "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
  } else {
    call.reply.syntax_error();
  }
  return false;
}

void xsetid(Call& call) {
  const std::optional<StreamId> id = parse_stream_id(call, call.args[2]);
  if (!id) return;
  NewStreamHistory wanted{.last_id = *id};
  for (std::size_t at = 3; at < call.args.size(); at += 2) {
    if (!parse_xsetid_option(call, at, wanted)) return;
  }
  Stream* stream = write_existing_stream(call, call.args[1]);
  if (stream == nullptr) return;
  StreamHistory& history = stream->history;
  if (*id < history.max_deleted_id) {
    return call.reply.error(
        "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  }
  if (stream->has_entries() && *id < stream->id_at(stream->size() - 1)) {
    return call.reply.error(
        "ERR The ID specified in XSETID is smaller than the target stream top item");
  }
  if (wanted.entries_added && *wanted.entries_added < stream->size()) {
    return call.reply.error(
        "ERR The entries_added specified in XSETID is smaller than the target stream length");
  }
  history.last_id = *id;
  history.entries_added = wanted.entries_added.value_or(history.entries_added);
  if (wanted.max_deleted_id != StreamId{}) history.max_deleted_id = wanted.max_deleted_id;
  call.reply.ok();
  call.keys.notify(call.args[1], EventClass::stream, "xsetid");
}

struct ProducerLimitOption {
  std::string_view word = {};
  std::int64_t max = 0;
  std::string_view unit = {};
  std::optional<std::uint32_t> value = {};

  bool parse(const Call& call, std::size_t at) {
    if (value) {
      call.reply.error("ERR " + std::string{word} + " specified multiple times");
      return false;
    }
    if (!call.integer(at)) return false;
    const auto given = call.integer_in(at, 1, max,
                                       "ERR " + std::string{word} + " must be between 1 and " +
                                           std::to_string(max) + " " + std::string{unit});
    if (given) value = static_cast<std::uint32_t>(*given);
    return given.has_value();
  }
};

void xcfgset(Call& call) {
  using Limits = StreamProducers::Limits;
  Stream* stream = write_existing_stream(call, call.args[1]);
  if (stream == nullptr) return;
  if (call.args.size() == 2)
    return call.reply.error("ERR At least one parameter must be specified");
  ProducerLimitOption seconds{"IDMP-DURATION", Limits::kSecondsMax, "seconds"};
  ProducerLimitOption messages{"IDMP-MAXSIZE", Limits::kMessagesMax, "entries"};
  for (std::size_t at = 2; at < call.args.size(); at += 2) {
    ProducerLimitOption& option = call.is(at, seconds.word) ? seconds : messages;
    if (!call.is(at, option.word) || at + 1 == call.args.size()) return call.reply.syntax_error();
    if (!option.parse(call, at + 1)) return;
  }
  const Limits before = stream->producers.limits();
  stream->producers.set_limits(
      {seconds.value.value_or(before.seconds), messages.value.value_or(before.messages)},
      call.keys.garbage());
  call.reply.ok();
}

constexpr auto kStreamRows = std::to_array<Command>({
    {.name = "xadd",
     .arity = -5,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key nomkstream=NOMKSTREAM? condition?{keepref=KEEPREF delref=DELREF "
               "acked=ACKED} idmp?{pid:string=IDMPAUTO idmp=IDMP(pid iid)} "
               "trim?(strategy{maxlen=MAXLEN minid=MINID} operator?{equal== approximately=~} "
               "threshold count:integer=LIMIT?) id-selector{auto-id=* id} data*(field value)",
     .summary = "Appends an entry to a stream.",
     .tips = "nondeterministic_output",
     .run = xadd},
    {.name = "xtrim",
     .arity = -4,
     .flags = kWrite,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key trim(strategy{maxlen=MAXLEN minid=MINID} operator?{equal== "
               "approximately=~} threshold count:integer=LIMIT? condition?{keepref=KEEPREF "
               "delref=DELREF acked=ACKED})",
     .summary = "Deletes the oldest entries of a stream.",
     .tips = "nondeterministic_output",
     .run = xtrim},
    {.name = "xlen",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key",
     .summary = "Returns the number of entries in a stream.",
     .run = xlen},
    {.name = "xrange",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key start end count:integer=COUNT?",
     .summary = "Returns the entries of a stream between two ids.",
     .run = xrange},
    {.name = "xrevrange",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key end start count:integer=COUNT?",
     .summary = "Returns the entries of a stream between two ids, the newest first.",
     .run = xrevrange},
    {.name = "xdel",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key id*",
     .summary = "Deletes entries of a stream.",
     .run = xdel},
    {.name = "xdelex",
     .arity = -5,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::stream,
     .since = "8.2.0",
     .syntax = "key:key condition?{keepref=KEEPREF delref=DELREF acked=ACKED} "
               "ids=IDS(numids:integer id*)",
     .summary = "Deletes entries of a stream, with a rule for groups that still need them.",
     .run = xdelex},
    {.name = "xackdel",
     .arity = -6,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update delete",
     .group = Group::stream,
     .since = "8.2.0",
     .syntax = "key:key group condition?{keepref=KEEPREF delref=DELREF acked=ACKED} "
               "ids=IDS(numids:integer id*)",
     .summary = "Acknowledges entries for a group and deletes them.",
     .run = xackdel},
    {.name = "xsetid",
     .arity = -3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::stream,
     .since = "5.0.0",
     .syntax = "key:key last-id entries-added:integer=ENTRIESADDED? "
               "max-deleted-id:string=MAXDELETEDID?",
     .summary = "Sets the last id and the counters of a stream.",
     .run = xsetid},
    {.name = "xcfgset",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::stream,
     .since = "8.6.0",
     .syntax = "key:key idmp-duration:integer=IDMP-DURATION? idmp-maxsize:integer=IDMP-MAXSIZE?",
     .summary = "Sets how long a stream remembers the messages of its producers, and how many.",
     .run = xcfgset},
});

}  // namespace

std::span<const Command> stream_commands() { return kStreamRows; }

}  // namespace proa::kv
