#include "kv/data/stream.hpp"

#include <string>
#include <utility>

#include "kv/data/stream_item.hpp"

// In the parts of StreamItem:
//
//     entry   id; 0 for the names of its layout, or 1 + the bytes of its names, and these; values
//     layout  id; names. It serves the entries from this id to the next layout, and has at least
//     one
//
// Names and values are texts. A snapshot has no layouts: there 0 stands for the previous names.

namespace proa::kv {
namespace {

/// Until a layout has so many entries, those with other names keep their own.
constexpr std::uint64_t kEntriesPerLayoutMin = 32;

StreamId stream_id_in(std::string_view item) { return StreamItemReader{item}.id(); }

Tree::Cursor first_from_id(const Tree& tree, StreamId id) {
  return tree.lower_bound(*StreamItem{}.id(id));
}

Tree::Cursor last_up_to_id(const Tree& tree, StreamId id) {
  const std::optional<StreamId> next = id.next();
  Tree::Cursor cursor = next ? first_from_id(tree, *next) : tree.at(tree.size());
  if (cursor.rank() == 0) return tree.at(tree.size());
  cursor.previous();
  return cursor;
}

struct StreamLayout {
  std::uint64_t rank = 0;
  StreamRange ids = {StreamId::max(), {}};
  std::string_view names = {};
};

StreamLayout stream_layout_of(const Tree& layouts, StreamId id) {
  Tree::Cursor cursor = last_up_to_id(layouts, id);
  StreamItemReader reader{*cursor};
  StreamLayout layout{.rank = cursor.rank(), .ids = {.first = reader.id()}, .names = reader.rest()};
  cursor.next();
  if (cursor) layout.ids.last = *stream_id_in(*cursor).previous();
  return layout;
}

struct StoredStreamEntry {
  explicit StoredStreamEntry(std::string_view item) {
    StreamItemReader reader{item};
    id = reader.id();
    if (const std::uint64_t head = reader.number(); head != 0) names = reader.bytes(head - 1);
    values = reader.rest();
    is_cut = reader.is_cut();
  }

  StreamId id = {};
  std::optional<std::string_view> names = {};
  std::string_view values = {};
  bool is_cut = false;
};

StreamItem stream_entry_item(StreamId id, std::optional<std::string_view> names,
                             std::string_view values) {
  StreamItem item;
  item.id(id).number(names ? names->size() + 1 : 0).bytes(names.value_or("")).bytes(values);
  return item;
}

/// `layout` remembers the one that was last needed.
StreamEntry stream_entry_in(std::string_view item, const Tree& layouts, StreamLayout& layout) {
  const StoredStreamEntry stored{item};
  if (stored.names) return {stored.id, *stored.names, stored.values};
  if (!layout.ids.has(stored.id)) layout = stream_layout_of(layouts, stored.id);
  return {stored.id, layout.names, stored.values};
}

bool has_a_value_for_each_name(std::string_view all_names, std::string_view all_values) {
  StreamItemReader names{all_names};
  StreamItemReader values{all_values};
  while (!names.rest().empty() || !values.rest().empty()) {
    names.text();
    values.text();
  }
  return !names.is_cut() && !values.is_cut();
}

}  // namespace

std::uint64_t StreamEntry::fields() const {
  std::uint64_t count = 0;
  for (StreamItemReader names{names_}; !names.rest().empty(); names.text())
    ++count;
  return count;
}

void StreamEntry::for_each(Fn<void(std::string_view, std::string_view)> visit) const {
  StreamItemReader names{names_};
  StreamItemReader values{values_};
  while (!names.rest().empty())
    visit(names.text(), values.text());
}

std::uint64_t Stream::bytes() const {
  return entries_.bytes() + layouts_.bytes() + groups.bytes() + producers.bytes();
}

void Stream::discard(Garbage& garbage) && {
  garbage.add(std::move(entries_));
  garbage.add(std::move(layouts_));
  std::move(groups).discard(garbage);
  std::move(producers).discard(garbage);
}

void Stream::save(PieceSink& sink) const {
  sink.add_number(size());
  std::optional<std::string_view> previous_names;
  for_each({}, [&](const StreamEntry& entry) {
    const bool repeats = std::exchange(previous_names, entry.names_) == entry.names_;
    sink.add(*stream_entry_item(entry.id_, repeats ? std::nullopt : previous_names, entry.values_));
    return true;
  });
  sink.add(
      *StreamItem{}.id(history.last_id).id(history.max_deleted_id).number(history.entries_added));
  groups.save(sink);
  producers.save(sink);
}

Result<Stream> Stream::load(PieceSource& source) {
  Stream stream;
  PROA_TRY(const std::uint64_t entries, source.next_number());
  std::string names;
  for (std::uint64_t rank = 0; rank < entries; ++rank) {
    PROA_TRY(const std::string_view piece, source.next());
    const StoredStreamEntry stored{piece};
    if (stored.names) names = *stored.names;
    if (stored.is_cut || !has_a_value_for_each_name(names, stored.values) ||
        stored.id <= stream.history.last_id) {
      return fail(Errc::corrupt, "invalid entry of a stream");
    }
    stream.append({stored.id, names, stored.values});
    PROA_TRY(source.expect_room(stream.bytes()));
  }
  PROA_TRY(const std::string_view piece, source.next());
  StreamItemReader reader{piece};
  const StreamHistory history{
      .last_id = reader.id(), .max_deleted_id = reader.id(), .entries_added = reader.number()};
  if (!reader.has_read_all() || history.last_id < stream.history.last_id) {
    return fail(Errc::corrupt, "invalid history of a stream");
  }
  stream.history = history;
  PROA_TRY(stream.groups, StreamGroups::load(source));
  PROA_TRY(stream.producers, StreamProducers::load(source));
  return stream;
}

void Stream::move_times_back(std::int64_t milliseconds) { groups.move_times_back(milliseconds); }

StreamId Stream::id_at(std::uint64_t rank) const { return stream_id_in(entries_[rank]); }

std::uint64_t Stream::rank_of(StreamId id) const { return first_from_id(entries_, id).rank(); }

std::uint64_t Stream::count(StreamRange range) const {
  if (range.first > range.last) return 0;
  const std::optional<StreamId> end = range.last.next();
  return (end ? rank_of(*end) : size()) - rank_of(range.first);
}

bool Stream::contains(StreamId id) const {
  const Tree::Cursor cursor = first_from_id(entries_, id);
  return cursor && stream_id_in(*cursor) == id;
}

std::optional<StreamEntry> Stream::find(StreamId id) const {
  const Tree::Cursor cursor = first_from_id(entries_, id);
  if (!cursor || stream_id_in(*cursor) != id) return std::nullopt;
  StreamLayout layout;
  return stream_entry_in(*cursor, layouts_, layout);
}

void Stream::for_each(StreamRange range, Visit visit) const {
  StreamLayout layout;
  for (Tree::Cursor cursor = first_from_id(entries_, range.first); cursor; cursor.next()) {
    const StreamEntry entry = stream_entry_in(*cursor, layouts_, layout);
    if (entry.id() > range.last || !visit(entry)) return;
  }
}

void Stream::for_each_backwards(StreamRange range, Visit visit) const {
  StreamLayout layout;
  for (Tree::Cursor cursor = last_up_to_id(entries_, range.last); cursor; cursor.previous()) {
    const StreamEntry entry = stream_entry_in(*cursor, layouts_, layout);
    if (entry.id() < range.first || !visit(entry)) return;
  }
}

void Stream::append(StreamId id, std::span<const std::string_view> fields) {
  StreamItem names;
  StreamItem values;
  for (std::size_t at = 0; at + 1 < fields.size(); at += 2) {
    names.text(fields[at]);
    values.text(fields[at + 1]);
  }
  append({id, *names, *values});
}

void Stream::append(const StreamEntry& entry) {
  bool begins_layout = layouts_.empty();
  std::optional<std::string_view> own_names;
  if (!begins_layout) {
    StreamItemReader layout{layouts_[layouts_.size() - 1]};
    const StreamId first = layout.id();
    if (layout.rest() != entry.names_) {
      begins_layout = size() - rank_of(first) >= kEntriesPerLayoutMin;
      if (!begins_layout) own_names = entry.names_;
    }
  }
  if (begins_layout) layouts_.push_back(*StreamItem{}.id(entry.id_).bytes(entry.names_));
  entries_.push_back(*stream_entry_item(entry.id_, own_names, entry.values_));
  history.last_id = entry.id_;
  ++history.entries_added;
}

bool Stream::erase(StreamId id) {
  if (!erase_by_prefix(entries_, *StreamItem{}.id(id))) return false;
  const StreamLayout layout = stream_layout_of(layouts_, id);
  const Tree::Cursor served = first_from_id(entries_, layout.ids.first);
  if (!served || !layout.ids.has(stream_id_in(*served))) layouts_.erase(layout.rank);
  return true;
}

void Stream::erase_first(std::uint64_t count, Garbage& garbage) {
  if (count == 0) return;
  entries_.erase(0, count, garbage);
  const std::uint64_t unused =
      size() == 0 ? layouts_.size() : last_up_to_id(layouts_, first_id()).rank();
  if (unused > 0) layouts_.erase(0, unused, garbage);
}

}  // namespace proa::kv
