#include "kv/commands/stream_deletion.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

bool is_needed_by_a_group(const Stream& stream, StreamId id) {
  bool is_needed = false;
  stream.groups.for_each([&](const StreamGroup& group) {
    is_needed = group.last_delivered < id || stream.groups.find(group, id);
    return !is_needed;
  });
  return is_needed;
}

/// Erases the pending entries in `range` whose ids `selects` accepts, in all groups.
template <class Selects>
void erase_stream_references(StreamGroups& groups, StreamRange range, Selects selects) {
  std::vector<std::pair<StreamGroup, StreamId>> references;
  groups.for_each([&](const StreamGroup& group) {
    groups.for_each_pending(group, range, [&](const PendingEntry& entry) {
      if (selects(entry.id)) references.emplace_back(StreamGroup{.number = group.number}, entry.id);
      return true;
    });
    return true;
  });
  for (const auto& [group, id] : references)
    groups.erase(group, id);
}

std::uint64_t trim_acknowledged(Stream& stream, const StreamTrim& trim, std::uint64_t count_max) {
  StreamRange read_by_all;
  if (trim.id_min != StreamId{}) read_by_all.last = *trim.id_min.previous();
  stream.groups.for_each([&](const StreamGroup& group) {
    read_by_all.last = std::min(read_by_all.last, group.last_delivered);
    return true;
  });
  std::vector<StreamId> ids;
  stream.for_each(read_by_all, [&](const StreamEntry& entry) {
    if (!is_needed_by_a_group(stream, entry.id())) ids.push_back(entry.id());
    return ids.size() < count_max;
  });
  for (const StreamId id : ids)
    stream.erase(id);
  return ids.size();
}

}  // namespace

std::optional<StreamReferences> stream_references_of(std::string_view word) {
  if (equal_ignoring_case(word, "keepref")) return StreamReferences::keep;
  if (equal_ignoring_case(word, "delref")) return StreamReferences::erase;
  if (equal_ignoring_case(word, "acked")) return StreamReferences::wait;
  return std::nullopt;
}

StreamDeletion delete_stream_entry(Stream& stream, StreamId id, StreamReferences references) {
  if (references == StreamReferences::wait && is_needed_by_a_group(stream, id)) {
    return StreamDeletion::needed;
  }
  if (references == StreamReferences::erase) {
    erase_stream_references(stream.groups, {id, id}, [](StreamId) { return true; });
  }
  if (!stream.erase(id)) return StreamDeletion::absent;
  stream.history.max_deleted_id = std::max(stream.history.max_deleted_id, id);
  return StreamDeletion::deleted;
}

std::uint64_t trim_stream(Stream& stream, const StreamTrim& trim, Garbage& garbage) {
  const std::uint64_t excess = trim.id_min != StreamId{}
                                   ? stream.rank_of(trim.id_min)
                                   : stream.size() - std::min(stream.size(), trim.length_max);
  const std::uint64_t count = std::min(excess, trim.deletions_max);
  if (count == 0) return 0;
  if (trim.references == StreamReferences::wait) return trim_acknowledged(stream, trim, count);
  if (trim.references == StreamReferences::erase) {
    erase_stream_references(stream.groups, {stream.first_id(), stream.id_at(count - 1)},
                            [&](StreamId id) { return stream.contains(id); });
  }
  stream.erase_first(count, garbage);
  return count;
}

}  // namespace proa::kv
