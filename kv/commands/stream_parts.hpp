#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/commands/call.hpp"
#include "kv/data/stream.hpp"

// What the commands for streams share. A function that takes a Call and returns nothing, nullptr or
// false has written the error.

namespace proa::kv {

inline constexpr std::string_view kInvalidStreamId =
    "ERR Invalid stream ID specified as stream command argument";

/// `milliseconds-sequence`, or only the milliseconds.
std::optional<StreamId> stream_id_of(std::string_view text, std::uint64_t default_sequence = 0);
std::optional<StreamId> parse_stream_id(const Call& call, std::string_view text);
/// Also accepts `-` and `+`.
std::optional<StreamId> parse_stream_bound(const Call& call, std::string_view text,
                                           std::uint64_t default_sequence = 0);
/// As above; `(` before an id excludes it.
std::optional<StreamRange> parse_stream_range(const Call& call, std::string_view first,
                                              std::string_view last);
bool check_stream_ids(const Call& call, Args ids);
/// As many arguments after `at` as that one tells.
std::optional<Args> parse_counted_ids(const Call& call, std::size_t at,
                                      std::string_view invalid_count, std::string_view too_few);

void write_stream_id(ReplyWriter& reply, StreamId id);
void write_stream_fields(ReplyWriter& reply, const StreamEntry& entry);
void write_stream_entry(ReplyWriter& reply, const StreamEntry& entry);
/// An array of at most `count_max` entries.
void write_stream_entries(ReplyWriter& reply, const Stream& stream, StreamRange range,
                          std::uint64_t count_max, bool backwards = false);

/// nullptr inside: there is no such key.
std::optional<const Stream*> find_stream(const Call& call, std::string_view key);
const Stream* existing_stream(const Call& call, std::string_view key);
Stream* write_existing_stream(const Call& call, std::string_view key);

struct FoundGroup {
  const Stream* stream = nullptr;
  StreamGroup group = {};
};
/// `error_end` continues the error for a missing key or group.
std::optional<FoundGroup> existing_group(const Call& call, std::string_view key,
                                         std::string_view name, std::string_view error_end = {});
/// For XGROUP and XINFO, whose arguments 2 and 3 are key and group.
std::optional<StreamGroup> group_of_subcommand(const Call& call, const Stream& stream);
void reply_subcommand_syntax_error(const Call& call, std::string_view container);

/// A consumer at work. The constructor creates it if it is new, and `finish` stores its times.
class StreamReceiver {
 public:
  StreamReceiver(const Call& call, std::string_view key, Stream& stream, const StreamGroup& group,
                 std::string_view name);

  void take(PendingEntry entry);
  void finish() { groups_.put(group_, consumer_); }

 private:
  StreamGroups& groups_;
  StreamGroup group_;
  StreamConsumer consumer_ = {};
};

inline std::int64_t idle_milliseconds(const Call& call, UnixTime since) {
  return std::max<std::int64_t>(call.keys.now().milliseconds - since.milliseconds, 0);
}
/// A released entry is idle for longer than any time.
inline bool is_idle_for(const Call& call, const PendingEntry& entry, std::int64_t milliseconds) {
  return entry.consumer == 0 || idle_milliseconds(call, entry.delivered) >= milliseconds;
}
inline std::uint64_t one_more_delivery(std::uint64_t deliveries) {
  return std::min<std::uint64_t>(deliveries, INT64_MAX - 1) + 1;
}

/// Moves a group to the entry that follows its last one.
void advance_group(const Stream& stream, StreamId first_id, StreamGroup& group, StreamId id);
/// How many entries the group has yet to read. Nothing: deletions have made it unknown.
std::optional<std::int64_t> lag_of(const Stream& stream, const StreamGroup& group);

}  // namespace proa::kv
