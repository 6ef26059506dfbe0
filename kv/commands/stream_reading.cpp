#include "kv/commands/stream_reading.hpp"

#include <chrono>
#include <string>

#include "kv/commands/stream_parts.hpp"

namespace proa::kv {
namespace {

/// No change of the key tells a waiting CLAIM of entries that others release or receive, so it
/// looks again after so many milliseconds.
constexpr std::int64_t kClaimRetryMax = 1000;

struct StreamRead {
  bool is_for_group = false;  ///< the command is XREADGROUP
  std::optional<std::string_view> group = {};
  std::string_view consumer = {};
  std::uint64_t count_max = UINT64_MAX;
  std::optional<std::chrono::milliseconds> timeout = {};
  std::optional<std::int64_t> claim_after = {};  ///< milliseconds
  bool is_acknowledged = false;                  ///< NOACK
  Args keys = {};
  Args ids = {};
};

/// How many values follow an option; nothing for other words, also for STREAMS.
std::optional<std::size_t> values_of_read_option(std::string_view word) {
  const auto is = [&](std::string_view option) { return equal_ignoring_case(word, option); };
  if (is("count") || is("block") || is("claim")) return 1;
  if (is("group")) return 2;
  if (is("noack")) return 0;
  return std::nullopt;
}

bool parse_group_read_option(const Call& call, std::size_t at, StreamRead& read) {
  std::string_view option = "NOACK";
  if (call.is(at, "group")) option = "GROUP";
  if (call.is(at, "claim")) option = "CLAIM";
  if (!read.is_for_group) {
    call.reply.error("ERR The " + std::string{option} +
                     " option is only supported by XREADGROUP. You called XREAD instead.");
    return false;
  }
  if (option == "CLAIM") {
    if (!call.integer(at + 1, "ERR min-idle-time is not an integer or out of range")) return false;
    read.claim_after = call.not_negative(at + 1, "ERR min-idle-time must be a positive integer");
    return read.claim_after.has_value();
  }
  if (option == "GROUP") {
    read.group = call.args[at + 1];
    read.consumer = call.args[at + 2];
  } else {
    read.is_acknowledged = true;
  }
  return true;
}

bool parse_read_option(const Call& call, std::size_t at, StreamRead& read) {
  if (call.is(at, "block")) {
    read.timeout = call.timeout_in_milliseconds(at + 1);
    return read.timeout.has_value();
  }
  if (!call.is(at, "count")) return parse_group_read_option(call, at, read);
  const std::optional<std::int64_t> count = call.integer(at + 1);
  if (count) read.count_max = *count > 0 ? static_cast<std::uint64_t>(*count) : UINT64_MAX;
  return count.has_value();
}

std::optional<StreamRead> parse_stream_read(const Call& call, bool is_for_group) {
  StreamRead read{.is_for_group = is_for_group};
  std::size_t at = 1;
  while (at < call.args.size()) {
    const std::optional<std::size_t> values = values_of_read_option(call.args[at]);
    if (!values || at + *values >= call.args.size()) break;
    if (!parse_read_option(call, at, read)) return std::nullopt;
    at += 1 + *values;
  }
  const Args streams = call.is(at, "streams") ? call.args.subspan(at + 1) : Args{};
  if (streams.empty()) {
    call.reply.syntax_error();
  } else if (streams.size() % 2 != 0) {
    call.reply.error("ERR Unbalanced '" + std::string{call.command.name} +
                     "' list of streams: for each stream key an " +
                     (is_for_group ? "ID or '>'" : "ID, '+', or '$'") + " must be specified.");
  } else if (is_for_group && !read.group) {
    call.reply.error("ERR Missing GROUP option for XREADGROUP");
  } else {
    read.keys = streams.first(streams.size() / 2);
    read.ids = streams.last(streams.size() / 2);
    return read;
  }
  return std::nullopt;
}

/// Checks keys, groups and ids before anything changes.
bool check_read_streams(const Call& call, const StreamRead& read) {
  for (std::size_t i = 0; i < read.keys.size(); ++i) {
    const bool can_be_read = read.group ? existing_group(call, read.keys[i], *read.group,
                                                         " in XREADGROUP with GROUP option")
                                              .has_value()
                                        : find_stream(call, read.keys[i]).has_value();
    if (!can_be_read) return false;
    const std::string_view id = read.ids[i];
    const bool is_end = id == "$" || id == "+";
    if (is_end && read.group) {
      call.reply.error(
          "ERR The " + std::string{id} +
          " ID is meaningless in the context of XREADGROUP: you want to read the history of this "
          "consumer by specifying a proper ID, or use the > ID to get new messages. The " +
          std::string{id} + " ID would just return an empty result set.");
      return false;
    }
    if (id == ">" && !read.group) {
      call.reply.error(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
          "<group> <consumer> option.");
      return false;
    }
    if (!is_end && id != ">" && !parse_stream_id(call, id)) return false;
  }
  return true;
}

/// The reply of both commands: the entries of each stream that has some.
class StreamsReply {
 public:
  explicit StreamsReply(ReplyWriter& reply) : reply_(reply), mark_(reply.mark()) {}

  void begin_stream(std::string_view key) {
    if (!reply_.is_resp3()) reply_.array(2);
    reply_.bulk(key);
    ++streams_;
  }
  bool empty() const { return streams_ == 0; }
  void finish() {
    if (empty()) return reply_.nil_array();
    reply_.before(mark_, reply_.is_resp3() ? &ReplyWriter::map : &ReplyWriter::array, streams_);
  }

 private:
  ReplyWriter& reply_;
  std::size_t mark_;
  std::uint64_t streams_ = 0;
};

bool has_entries_after(const Stream& stream, StreamId id) {
  return id < stream.history.last_id && stream.has_entries() &&
         id < stream.id_at(stream.size() - 1);
}

StreamId id_before_read(const Stream& stream, std::string_view id) {
  if (id == "$") return stream.history.last_id;
  if (id != "+") return *stream_id_of(id);
  return stream.has_entries() ? *stream.id_at(stream.size() - 1).previous() : StreamId{};
}

void wait_for_stream_entries(Call& call, const StreamRead& read) {
  call.wait(*read.timeout, read.keys);
  std::vector<std::string>& arguments = call.waits->arguments;
  arguments.assign(call.args.begin(), call.args.end() - std::ssize(read.ids));
  for (std::size_t i = 0; i < read.keys.size(); ++i) {
    const StreamId id = id_before_read(*call.keys.read<Stream>(read.keys[i]), read.ids[i]);
    arguments.push_back(std::to_string(id.milliseconds) + '-' + std::to_string(id.sequence));
  }
}

/// XREADGROUP for one of its streams.
class GroupRead {
 public:
  GroupRead(Call& call, const StreamRead& read, std::size_t index)
      : call_(call),
        read_(read),
        key_(read.keys[index]),
        stream_(call.keys.read<Stream>(key_)),
        group_(*stream_->groups.find(*read.group)),
        history_after_(stream_id_of(read.ids[index]).value_or(StreamId::max())) {}

  /// False: the command runs as a read, and has to change the stream.
  bool run(StreamsReply& reply) {
    const auto consumer = stream_->groups.find(group_, read_.consumer);
    if (reads_history() && consumer) find_history(consumer->number);
    if (!reads_history() && read_.claim_after) find_claimable();
    const bool has_new = !reads_history() && has_entries_after(*stream_, group_.last_delivered);
    if (reads_history() || has_new || !pending_.empty()) reply.begin_stream(key_);
    if (consumer && !has_new && pending_.empty()) {
      if (reads_history()) call_.reply.array(0);
      return true;
    }
    auto* stream = call_.keys.write<Stream>(key_);
    if (stream == nullptr) return false;
    stream_ = stream;
    StreamReceiver receiver{call_, key_, *stream, group_, read_.consumer};
    if (reads_history()) {
      deliver_history(*stream);
    } else if (has_new || !pending_.empty()) {
      deliver(*stream, receiver);
    }
    receiver.finish();
    return true;
  }

  bool reads_history() const { return history_after_ != StreamId::max(); }
  /// Milliseconds until the oldest pending entry can be claimed.
  std::int64_t claimable_in() const { return claimable_in_; }

 private:
  bool collect(const PendingEntry& entry) {
    pending_.push_back(entry);
    return pending_.size() < read_.count_max;
  }

  void find_history(std::uint64_t consumer) {
    stream_->groups.for_each_pending_of(group_, consumer, {.first = *history_after_.next()},
                                        [&](const PendingEntry& entry) { return collect(entry); });
  }

  void find_claimable() {
    stream_->groups.for_each_pending_by_age(group_, [&](const PendingEntry& entry) {
      if (!stream_->contains(entry.id)) return true;
      if (is_idle_for(call_, entry, *read_.claim_after)) return collect(entry);
      claimable_in_ = *read_.claim_after - idle_milliseconds(call_, entry.delivered);
      return false;
    });
  }

  PendingEntry delivered_again(PendingEntry entry) const {
    entry.delivered = call_.keys.now();
    entry.deliveries = one_more_delivery(entry.deliveries);
    return entry;
  }

  void deliver_history(Stream& stream) {
    call_.reply.array(pending_.size());
    for (const PendingEntry& pending : pending_) {
      if (const std::optional<StreamEntry> entry = stream.find(pending.id)) {
        write_stream_entry(call_.reply, *entry);
        stream.groups.put(group_, delivered_again(pending));
      } else {
        call_.reply.array(2);
        write_stream_id(call_.reply, pending.id);
        call_.reply.nil_array();
      }
    }
  }

  void write_entry(const StreamEntry& entry, std::int64_t idle, std::uint64_t deliveries) {
    if (!read_.claim_after) return write_stream_entry(call_.reply, entry);
    call_.reply.array(4);
    write_stream_id(call_.reply, entry.id());
    write_stream_fields(call_.reply, entry);
    call_.reply.integer(idle);
    call_.reply.count(deliveries);
  }

  /// The claimed entries, and then new ones.
  void deliver(Stream& stream, StreamReceiver& receiver) {
    const std::optional<StreamId> next = group_.last_delivered.next();
    std::uint64_t left =
        next ? std::min(stream.count({.first = *next}), read_.count_max - pending_.size()) : 0;
    call_.reply.array(pending_.size() + left);
    for (const PendingEntry& pending : pending_) {
      write_entry(*stream.find(pending.id), idle_milliseconds(call_, pending.delivered),
                  pending.deliveries);
      receiver.take(delivered_again(pending));
    }
    if (left == 0) return;
    const StreamId first_id = stream.first_id();
    stream.for_each({.first = *next}, [&](const StreamEntry& entry) {
      write_entry(entry, 0, 0);
      advance_group(stream, first_id, group_, entry.id());
      if (!read_.is_acknowledged) receiver.take(delivered_again({.id = entry.id()}));
      return --left > 0;
    });
    stream.groups.put(group_);
  }

  Call& call_;
  const StreamRead& read_;
  std::string_view key_;
  const Stream* stream_;
  StreamGroup group_;
  StreamId history_after_;                  ///< the highest id stands for `>`, as in Redis
  std::vector<PendingEntry> pending_ = {};  ///< to be delivered again
  std::int64_t claimable_in_ = INT64_MAX;
};

}  // namespace

void xread(Call& call) {
  const std::optional<StreamRead> read = parse_stream_read(call, /*is_for_group=*/false);
  if (!read || !check_read_streams(call, *read)) return;
  StreamsReply reply{call.reply};
  for (std::size_t i = 0; i < read->keys.size(); ++i) {
    const Stream& stream = *call.keys.read<Stream>(read->keys[i]);
    const StreamId after = id_before_read(stream, read->ids[i]);
    if (!has_entries_after(stream, after)) continue;
    reply.begin_stream(read->keys[i]);
    write_stream_entries(call.reply, stream, {.first = *after.next()}, read->count_max);
  }
  reply.finish();
  if (reply.empty() && read->timeout) wait_for_stream_entries(call, *read);
}

void xreadgroup(Call& call) {
  std::optional<StreamRead> read = parse_stream_read(call, /*is_for_group=*/true);
  if (!read || !check_read_streams(call, *read)) return;
  StreamsReply reply{call.reply};
  std::int64_t retry_after = kClaimRetryMax;
  for (std::size_t i = 0; i < read->keys.size(); ++i) {
    GroupRead one{call, *read, i};
    if (!one.run(reply)) return;
    retry_after = std::min(retry_after, one.claimable_in());
    if (one.reads_history()) read->claim_after.reset();  // as in Redis, also for the later streams
  }
  reply.finish();
  if (!reply.empty() || !read->timeout) return;
  call.wait(*read->timeout, read->keys);
  if (read->claim_after) call.waits->retry_after = std::chrono::milliseconds{retry_after};
}

void find_stream_read_keys(Args args, std::vector<std::size_t>& positions) {
  std::size_t at = 1;
  while (at < args.size() && values_of_read_option(args[at])) {
    at += 1 + *values_of_read_option(args[at]);
  }
  if (at >= args.size() || !equal_ignoring_case(args[at], "streams")) return;
  const std::size_t words = args.size() - at - 1;
  if (words % 2 != 0) return;
  for (std::size_t i = 1; i <= words / 2; ++i)
    positions.push_back(at + i);
}

}  // namespace proa::kv
