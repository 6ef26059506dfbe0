#include "kv/data/stream_groups.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "kv/data/stream_item.hpp"

namespace proa::kv {
namespace {

/// All lies in one sorted tree, in the parts of StreamItem. An item begins with the number of its
/// group and one of these; what follows the semicolon is no part of its key.
enum class GroupPart : std::uint8_t {
  /// Under the number 0: name; number, last delivered id, entries read + 1. Under the number of a
  /// group: nothing, so that the last item of the tree has the highest number.
  group,
  consumer,  ///< name; number, seen, active + 1
  name,      ///< consumer; the bytes of its name
  owned,     ///< consumer, id
  pending,   ///< id; consumer, delivered, deliveries, turn
  age        ///< age_key_of, turn; id. The turn orders the deliveries of one millisecond.
};

StreamItem group_key(std::uint64_t group, GroupPart part) {
  StreamItem key;
  key.number(group).number(std::to_underlying(part));
  return key;
}

std::uint64_t unsigned_time(UnixTime time) { return static_cast<std::uint64_t>(time.milliseconds); }
UnixTime signed_time(std::uint64_t time) { return {static_cast<std::int64_t>(time)}; }
std::uint64_t age_key_of(const PendingEntry& entry) {
  return entry.consumer == 0 ? 0 : unsigned_time(entry.delivered) + 1;
}

void write_state(StreamItem& item, const StreamGroup& group) {
  item.id(group.last_delivered).number(static_cast<std::uint64_t>(group.entries_read) + 1);
}
void write_state(StreamItem& item, const StreamConsumer& consumer) {
  item.number(unsigned_time(consumer.seen)).number(unsigned_time(consumer.active) + 1);
}
void write_state(StreamItem& item, const PendingEntry& entry) {
  item.id(entry.id).number(entry.consumer).number(unsigned_time(entry.delivered));
  item.number(entry.deliveries);
}

void read_state(StreamItemReader& reader, StreamGroup& group) {
  group.last_delivered = reader.id();
  group.entries_read = static_cast<std::int64_t>(reader.number() - 1);
}
void read_state(StreamItemReader& reader, StreamConsumer& consumer) {
  consumer.seen = signed_time(reader.number());
  consumer.active = signed_time(reader.number() - 1);
}
PendingEntry read_pending_entry(StreamItemReader& reader) {
  return {.id = reader.id(),
          .consumer = reader.number(),
          .delivered = signed_time(reader.number()),
          .deliveries = reader.number()};
}

/// Calls `visit` with what follows `prefix` in each item from `first` on, until it returns false.
template <class Visit>
void visit_group_items(const Tree& tree, std::string_view prefix, std::string_view first,
                       Visit visit) {
  for (Tree::Cursor at = tree.lower_bound(first); is_at_prefix(at, prefix); at.next()) {
    if (!visit(StreamItemReader{(*at).substr(prefix.size())})) return;
  }
}

// `Named` is StreamGroup or StreamConsumer.

template <class Named>
Named read_named(StreamItemReader& reader, std::string_view name) {
  Named named{.name = name, .number = reader.number()};
  read_state(reader, named);
  return named;
}

template <class Named>
std::optional<Named> find_named(const Tree& tree, StreamItem key, std::string_view name) {
  const Tree::Cursor at = tree.lower_bound(*key.name(name));
  if (!is_at_prefix(at, *key)) return std::nullopt;
  StreamItemReader reader{(*at).substr((*key).size())};
  return read_named<Named>(reader, name);
}

template <class Named>
void visit_named(const Tree& tree, const StreamItem& prefix, Fn<bool(const Named&)>& visit) {
  visit_group_items(tree, *prefix, *prefix, [&](StreamItemReader reader) {
    const std::string name = reader.name();
    return visit(read_named<Named>(reader, name));
  });
}

template <class Named>
void put_named(Tree& tree, StreamItem item, const Named& named) {
  const std::size_t key_bytes = (*item.name(named.name)).size();
  write_state(item.number(named.number), named);
  put_by_prefix(tree, *item, key_bytes);
}

template <class Named>
void save_named(PieceSink& sink, const Named& named) {
  StreamItem piece;
  write_state(piece, named);
  sink.add(*piece.bytes(named.name));
}

/// `name` keeps the name.
template <class Named>
Result<Named> load_named(PieceSource& source, std::string& name) {
  PROA_TRY(const std::string_view piece, source.next());
  StreamItemReader reader{piece};
  Named named;
  read_state(reader, named);
  if (reader.is_cut()) return fail(Errc::corrupt, "invalid group or consumer of a stream");
  named.name = name = reader.rest();
  return named;
}

/// Puts a new item that begins with `item` and a number after all others with that beginning.
std::uint64_t append_numbered(Tree& tree, StreamItem item, std::string_view tail) {
  Tree::Cursor at = after_prefix(tree, *item);
  const std::uint64_t rank = at.rank();
  at.previous();
  const std::uint64_t last =
      is_at_prefix(at, *item) ? StreamItemReader{(*at).substr((*item).size())}.number() : 0;
  tree.insert(rank, *item.number(last + 1).bytes(tail));
  return last + 1;
}

Result<void> load_stream_consumers(PieceSource& source, StreamGroups& groups,
                                   const StreamGroup& group) {
  PROA_TRY(const std::uint64_t count, source.next_number());
  std::string name;
  for (std::uint64_t done = 0; done < count; ++done) {
    PROA_TRY(StreamConsumer consumer, load_named<StreamConsumer>(source, name));
    if (groups.find(group, name) || consumer.seen < UnixTime{} ||
        consumer.active < StreamConsumer::kNever) {
      return fail(Errc::corrupt, "invalid consumer of a stream");
    }
    groups.put(group, consumer);
  }
  return {};
}

Result<void> load_pending_entries(PieceSource& source, StreamGroups& groups,
                                  const StreamGroup& group) {
  const std::uint64_t consumers = groups.consumers(group);
  PROA_TRY(const std::uint64_t count, source.next_number());
  for (std::uint64_t done = 0; done < count; ++done) {
    PROA_TRY(const std::string_view piece, source.next());
    StreamItemReader reader{piece};
    const PendingEntry entry = read_pending_entry(reader);
    if (!reader.has_read_all() || entry.consumer > consumers || entry.delivered < UnixTime{}) {
      return fail(Errc::corrupt, "invalid pending entry of a stream");
    }
    groups.put(group, entry);
    PROA_TRY(source.expect_room(groups.bytes()));
  }
  if (groups.pending(group) != count) return fail(Errc::corrupt, "an entry is pending twice");
  return {};
}

}  // namespace

std::uint64_t StreamGroups::size() const {
  return PrefixRanks{items_, *group_key(0, GroupPart::group)}.count;
}

std::optional<StreamGroup> StreamGroups::find(std::string_view name) const {
  return find_named<StreamGroup>(items_, group_key(0, GroupPart::group), name);
}

void StreamGroups::for_each(Fn<bool(const StreamGroup&)> visit) const {
  visit_named(items_, group_key(0, GroupPart::group), visit);
}

void StreamGroups::put(StreamGroup& group) {
  if (group.number == 0) {
    group.number = items_.empty() ? 1 : StreamItemReader{items_[items_.size() - 1]}.number() + 1;
    items_.push_back(*group_key(group.number, GroupPart::group));
  }
  put_named(items_, group_key(0, GroupPart::group), group);
}

void StreamGroups::erase(const StreamGroup& group, Garbage& garbage) {
  erase_by_prefix(items_, *group_key(0, GroupPart::group).name(group.name));
  const PrefixRanks ranks{items_, *StreamItem{}.number(group.number)};
  items_.erase(ranks.first, ranks.count, garbage);
}

std::uint64_t StreamGroups::consumers(const StreamGroup& group) const {
  return PrefixRanks{items_, *group_key(group.number, GroupPart::consumer)}.count;
}

std::optional<StreamConsumer> StreamGroups::find(const StreamGroup& group,
                                                 std::string_view name) const {
  return find_named<StreamConsumer>(items_, group_key(group.number, GroupPart::consumer), name);
}

std::string_view StreamGroups::name_of(const StreamGroup& group, std::uint64_t consumer) const {
  if (consumer == 0) return "";
  const StreamItem key = group_key(group.number, GroupPart::name).number(consumer);
  return (*items_.lower_bound(*key)).substr((*key).size());
}

void StreamGroups::for_each_consumer(const StreamGroup& group,
                                     Fn<bool(const StreamConsumer&)> visit) const {
  visit_named(items_, group_key(group.number, GroupPart::consumer), visit);
}

void StreamGroups::put(const StreamGroup& group, StreamConsumer& consumer) {
  if (consumer.number == 0) {
    consumer.number =
        append_numbered(items_, group_key(group.number, GroupPart::name), consumer.name);
  }
  put_named(items_, group_key(group.number, GroupPart::consumer), consumer);
}

void StreamGroups::erase(const StreamGroup& group, const StreamConsumer& consumer) {
  const StreamItem owned = group_key(group.number, GroupPart::owned).number(consumer.number);
  for (std::uint64_t left = pending_of(group, consumer.number); left > 0; --left) {
    erase(group, StreamItemReader{(*items_.lower_bound(*owned)).substr((*owned).size())}.id());
  }
  erase_by_prefix(items_, *group_key(group.number, GroupPart::consumer).name(consumer.name));
  erase_by_prefix(items_, *group_key(group.number, GroupPart::name).number(consumer.number));
}

std::uint64_t StreamGroups::pending(const StreamGroup& group) const {
  return PrefixRanks{items_, *group_key(group.number, GroupPart::pending)}.count;
}

std::uint64_t StreamGroups::pending_of(const StreamGroup& group, std::uint64_t consumer) const {
  return PrefixRanks{items_, *group_key(group.number, GroupPart::owned).number(consumer)}.count;
}

StreamRange StreamGroups::pending_range(const StreamGroup& group) const {
  const StreamItem prefix = group_key(group.number, GroupPart::pending);
  const PrefixRanks ranks{items_, *prefix};
  const auto id_at = [&](std::uint64_t rank) {
    return StreamItemReader{items_[rank].substr((*prefix).size())}.id();
  };
  return {id_at(ranks.first), id_at(ranks.first + ranks.count - 1)};
}

std::optional<PendingEntry> StreamGroups::find(const StreamGroup& group, StreamId id) const {
  std::optional<PendingEntry> found;
  for_each_pending(group, {id, id}, [&](const PendingEntry& entry) {
    found = entry;
    return false;
  });
  return found;
}

void StreamGroups::for_each_pending(const StreamGroup& group, StreamRange range,
                                    PendingVisit visit) const {
  const StreamItem prefix = group_key(group.number, GroupPart::pending);
  visit_group_items(items_, *prefix, *StreamItem{prefix}.id(range.first),
                    [&](StreamItemReader reader) {
                      const PendingEntry entry = read_pending_entry(reader);
                      return entry.id <= range.last && visit(entry);
                    });
}

void StreamGroups::for_each_pending_of(const StreamGroup& group, std::uint64_t consumer,
                                       StreamRange range, PendingVisit visit) const {
  const StreamItem prefix = group_key(group.number, GroupPart::owned).number(consumer);
  visit_group_items(items_, *prefix, *StreamItem{prefix}.id(range.first),
                    [&](StreamItemReader reader) {
                      const StreamId id = reader.id();
                      return id <= range.last && visit(*find(group, id));
                    });
}

void StreamGroups::for_each_pending_by_age(const StreamGroup& group, PendingVisit visit) const {
  const StreamItem prefix = group_key(group.number, GroupPart::age);
  visit_group_items(items_, *prefix, *prefix, [&](StreamItemReader reader) {
    reader.number();
    reader.number();
    return visit(*find(group, reader.id()));
  });
}

void StreamGroups::put(const StreamGroup& group, const PendingEntry& entry) {
  erase(group, entry.id);
  const std::uint64_t turn =
      append_numbered(items_, group_key(group.number, GroupPart::age).number(age_key_of(entry)),
                      *StreamItem{}.id(entry.id));
  StreamItem item = group_key(group.number, GroupPart::pending);
  write_state(item, entry);
  insert_sorted(items_, *item.number(turn));
  insert_sorted(items_,
                *group_key(group.number, GroupPart::owned).number(entry.consumer).id(entry.id));
}

bool StreamGroups::erase(const StreamGroup& group, StreamId id) {
  StreamItem key = group_key(group.number, GroupPart::pending);
  const std::size_t prefix_bytes = (*key).size();
  const Tree::Cursor at = items_.lower_bound(*key.id(id));
  if (!is_at_prefix(at, *key)) return false;
  StreamItemReader reader{(*at).substr(prefix_bytes)};
  const PendingEntry entry = read_pending_entry(reader);
  const std::uint64_t turn = reader.number();
  items_.erase(at.rank());
  erase_by_prefix(items_, *group_key(group.number, GroupPart::owned).number(entry.consumer).id(id));
  erase_by_prefix(items_,
                  *group_key(group.number, GroupPart::age).number(age_key_of(entry)).number(turn));
  return true;
}

void StreamGroups::discard(Garbage& garbage) && { garbage.add(std::move(items_)); }

// A snapshot numbers the consumers in the order of their names, which `load` then gives them too.
void StreamGroups::save(PieceSink& sink) const {
  sink.add_number(size());
  for_each([&](const StreamGroup& group) {
    save_named(sink, group);
    sink.add_number(consumers(group));
    std::map<std::uint64_t, std::uint64_t> saved_numbers{{0, 0}};
    for_each_consumer(group, [&](const StreamConsumer& consumer) {
      save_named(sink, consumer);
      saved_numbers.emplace(consumer.number, saved_numbers.size());
      return true;
    });
    sink.add_number(pending(group));
    for_each_pending_by_age(group, [&](PendingEntry entry) {
      entry.consumer = saved_numbers[entry.consumer];
      StreamItem piece;
      write_state(piece, entry);
      sink.add(*piece);
      return true;
    });
    return true;
  });
}

Result<StreamGroups> StreamGroups::load(PieceSource& source) {
  StreamGroups groups;
  PROA_TRY(const std::uint64_t count, source.next_number());
  std::string name;
  for (std::uint64_t done = 0; done < count; ++done) {
    PROA_TRY(StreamGroup group, load_named<StreamGroup>(source, name));
    if (groups.find(name)) return fail(Errc::corrupt, "a stream has a group twice");
    groups.put(group);
    PROA_TRY(load_stream_consumers(source, groups, group));
    PROA_TRY(load_pending_entries(source, groups, group));
  }
  return groups;
}

void StreamGroups::move_times_back(std::int64_t milliseconds) {
  const auto moved = [&](UnixTime time) {
    if (time <= UnixTime{}) return time;
    return UnixTime{std::max<std::int64_t>(time.milliseconds - milliseconds, 0)};
  };
  const StreamGroups before = *this;
  before.for_each([&](const StreamGroup& group) {
    before.for_each_consumer(group, [&](StreamConsumer consumer) {
      consumer.seen = moved(consumer.seen);
      consumer.active = moved(consumer.active);
      put(group, consumer);
      return true;
    });
    before.for_each_pending_by_age(group, [&](PendingEntry entry) {
      entry.delivered = moved(entry.delivered);
      put(group, entry);
      return true;
    });
    return true;
  });
}

}  // namespace proa::kv
