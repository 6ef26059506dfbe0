#include "kv/commands/stream_parts.hpp"
#include "kv/commands/numbers.hpp"

#include <array>
#include <charconv>
#include <string>

namespace proa::kv {
namespace {

constexpr std::size_t kStreamIdBytesMax = 127;

std::optional<StreamId> parse_end_of_stream_range(const Call& call, std::string_view text,
                                                  bool is_last) {
  const std::uint64_t sequence = is_last ? UINT64_MAX : 0;
  if (!text.starts_with('(')) return parse_stream_bound(call, text, sequence);
  const std::optional<StreamId> excluded = stream_id_of(text.substr(1), sequence);
  if (!excluded) return parse_stream_id(call, text);
  const std::optional<StreamId> id = is_last ? excluded->previous() : excluded->next();
  if (!id) {
    call.reply.error(is_last ? "ERR invalid end ID for the interval"
                             : "ERR invalid start ID for the interval");
  }
  return id;
}

/// Whether the group's count of read entries also tells how many it has yet to read.
bool has_exact_count(const Stream& stream, const StreamGroup& group) {
  const StreamId deleted = stream.history.max_deleted_id;
  return group.entries_read != StreamGroup::kUnknown &&
         (deleted == StreamId{} || deleted < group.last_delivered);
}

/// How many entries were ever added up to `id`, in the cases in which Redis knows it. The stream
/// has entries.
std::optional<std::uint64_t> entries_added_up_to(const Stream& stream, StreamId first_id,
                                                 StreamId id) {
  const StreamHistory& history = stream.history;
  if (id != StreamId{} && id < history.max_deleted_id) return std::nullopt;
  if (id == history.last_id) return history.entries_added;
  if (id > first_id || history.max_deleted_id >= first_id) return std::nullopt;
  return history.entries_added - stream.size() + (id == first_id ? 1 : 0);
}

}  // namespace

std::optional<StreamId> stream_id_of(std::string_view text, std::uint64_t default_sequence) {
  if (text.size() > kStreamIdBytesMax) return std::nullopt;
  const std::size_t dash = text.find('-');
  const auto milliseconds = parse_unsigned(text.substr(0, dash));
  const auto sequence =
      dash == std::string_view::npos ? default_sequence : parse_unsigned(text.substr(dash + 1));
  if (!milliseconds || !sequence) return std::nullopt;
  return StreamId{*milliseconds, *sequence};
}

std::optional<StreamId> parse_stream_id(const Call& call, std::string_view text) {
  const std::optional<StreamId> id = stream_id_of(text);
  if (!id) call.reply.error(kInvalidStreamId);
  return id;
}

std::optional<StreamId> parse_stream_bound(const Call& call, std::string_view text,
                                           std::uint64_t default_sequence) {
  if (text == "-") return StreamId{};
  if (text == "+") return StreamId::max();
  const std::optional<StreamId> id = stream_id_of(text, default_sequence);
  if (!id) call.reply.error(kInvalidStreamId);
  return id;
}

std::optional<StreamRange> parse_stream_range(const Call& call, std::string_view first,
                                              std::string_view last) {
  const auto first_id = parse_end_of_stream_range(call, first, /*is_last=*/false);
  if (!first_id) return std::nullopt;
  const auto last_id = parse_end_of_stream_range(call, last, /*is_last=*/true);
  if (!last_id) return std::nullopt;
  return StreamRange{*first_id, *last_id};
}

bool check_stream_ids(const Call& call, Args ids) {
  return std::ranges::all_of(
      ids, [&](std::string_view text) { return parse_stream_id(call, text).has_value(); });
}

std::optional<Args> parse_counted_ids(const Call& call, std::size_t at,
                                      std::string_view invalid_count, std::string_view too_few) {
  const std::optional<std::int64_t> count = call.integer_in(at, 1, INT64_MAX, invalid_count);
  if (!count) return std::nullopt;
  const Args rest = call.args.subspan(at + 1);
  if (*count <= std::ssize(rest)) return rest.first(static_cast<std::size_t>(*count));
  call.reply.error(too_few);
  return std::nullopt;
}

void write_stream_id(ReplyWriter& reply, StreamId id) {
  constexpr std::size_t kDigitsMax = 20;
  std::array<char, 2 * kDigitsMax + 1> text = {};
  char* end = std::to_chars(text.data(), text.data() + kDigitsMax, id.milliseconds).ptr;
  *end++ = '-';
  end = std::to_chars(end, end + kDigitsMax, id.sequence).ptr;
  reply.bulk(std::string_view{text.data(), end});
}

void write_stream_fields(ReplyWriter& reply, const StreamEntry& entry) {
  if (!reply.is_wanted()) return;
  reply.array(2 * entry.fields());
  entry.for_each([&](std::string_view name, std::string_view value) {
    reply.bulk(name);
    reply.bulk(value);
  });
}

void write_stream_entry(ReplyWriter& reply, const StreamEntry& entry) {
  reply.array(2);
  write_stream_id(reply, entry.id());
  write_stream_fields(reply, entry);
}

void write_stream_entries(ReplyWriter& reply, const Stream& stream, StreamRange range,
                          std::uint64_t count_max, bool backwards) {
  std::uint64_t left = std::min(stream.count(range), count_max);
  reply.array(left);
  if (left == 0) return;
  const auto write = [&](const StreamEntry& entry) {
    write_stream_entry(reply, entry);
    return --left > 0 && reply.is_wanted();
  };
  backwards ? stream.for_each_backwards(range, write) : stream.for_each(range, write);
}

std::optional<const Stream*> find_stream(const Call& call, std::string_view key) {
  const Record* record = call.keys.find(key);
  if (record == nullptr) return nullptr;
  if (const auto* stream = record->as<Stream>()) return stream;
  call.reply.wrong_type();
  return std::nullopt;
}

const Stream* existing_stream(const Call& call, std::string_view key) {
  const std::optional<const Stream*> stream = find_stream(call, key);
  if (stream == nullptr) call.reply.error("ERR no such key");
  return stream.value_or(nullptr);
}

Stream* write_existing_stream(const Call& call, std::string_view key) {
  return existing_stream(call, key) == nullptr ? nullptr : call.keys.write<Stream>(key);
}

std::optional<FoundGroup> existing_group(const Call& call, std::string_view key,
                                         std::string_view name, std::string_view error_end) {
  const auto* stream = call.keys.read<Stream>(key);
  if (stream == nullptr) return std::nullopt;
  if (const auto group = stream->groups.find(name)) return FoundGroup{stream, *group};
  call.reply.error("NOGROUP No such key '" + std::string{key} + "' or consumer group '" +
                   std::string{name} + "'" + std::string{error_end});
  return std::nullopt;
}

std::optional<StreamGroup> group_of_subcommand(const Call& call, const Stream& stream) {
  const std::optional<StreamGroup> group = stream.groups.find(call.args[3]);
  if (!group) {
    call.reply.error("NOGROUP No such consumer group '" + std::string{call.args[3]} +
                     "' for key name '" + std::string{call.args[2]} + "'");
  }
  return group;
}

void reply_subcommand_syntax_error(const Call& call, std::string_view container) {
  call.reply.error("ERR unknown subcommand or wrong number of arguments for '" +
                   std::string{call.args[1]} + "'. Try " + std::string{container} + " HELP.");
}

StreamReceiver::StreamReceiver(const Call& call, std::string_view key, Stream& stream,
                               const StreamGroup& group, std::string_view name)
    : groups_(stream.groups),
      group_(group),
      consumer_(groups_.find(group, name).value_or(StreamConsumer{.name = name})) {
  consumer_.seen = call.keys.now();
  if (consumer_.number != 0) return;
  groups_.put(group_, consumer_);
  call.keys.notify(key, EventClass::stream, "xgroup-createconsumer");
}

void StreamReceiver::take(PendingEntry entry) {
  entry.consumer = consumer_.number;
  groups_.put(group_, entry);
  consumer_.active = consumer_.seen;
}

void advance_group(const Stream& stream, StreamId first_id, StreamGroup& group, StreamId id) {
  const std::optional<std::uint64_t> read =
      has_exact_count(stream, group) && group.last_delivered >= first_id
          ? static_cast<std::uint64_t>(group.entries_read) + 1
          : entries_added_up_to(stream, first_id, id);
  group.entries_read = read ? static_cast<std::int64_t>(*read) : StreamGroup::kUnknown;
  group.last_delivered = id;
}

std::optional<std::int64_t> lag_of(const Stream& stream, const StreamGroup& group) {
  if (!stream.has_entries()) return 0;
  const StreamId first_id = stream.first_id();
  if (group.last_delivered < first_id && stream.history.max_deleted_id < first_id) {
    return static_cast<std::int64_t>(stream.size());
  }
  const std::optional<std::uint64_t> read =
      has_exact_count(stream, group) ? static_cast<std::uint64_t>(group.entries_read)
                                     : entries_added_up_to(stream, first_id, group.last_delivered);
  if (!read) return std::nullopt;
  return static_cast<std::int64_t>(stream.history.entries_added - *read);
}

}  // namespace proa::kv
