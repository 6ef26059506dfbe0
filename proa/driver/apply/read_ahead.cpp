#include "proa/driver/apply/read_ahead.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/driver/log/read_entries.hpp"

namespace proa::driver {
namespace {

/// The first entries of `range`. Blocking.
Result<EntryView> read_part_of(const ReadAhead::Parts& parts, IndexRange range) {
  EntryView part;
  for (std::size_t reads = 0; reads < ReadAhead::kReadsMax && !range.empty(); ++reads) {
    const LogIndex last = std::min(range.last, previous(range.first + parts.entries_max));
    PROA_TRY(const EntryView read, read_entries(*parts.logs, {range.first, last}, parts.bytes_max));
    part.append(read);
    if (part.encoded_bytes() >= parts.part_bytes) break;
    range.first = next(part.last_index());
  }
  return part;
}

}  // namespace

Result<EntryView> ReadAhead::take(IndexRange range) {
  PROA_ASSERT(!range.empty());
  if (unread_ == nullptr || range.first != next_) {
    drop();
    next_ = range.first;
    unread_ = std::make_shared<LogIndex>(next_);
  }
  EntryView taken;
  if (!read_.empty()) {
    const Result<EntryView>& part = read_.front();
    if (!part) return part;
    const LogIndex last = std::min(range.last, previous(next_ + parts_.entries_max));
    taken = part->sub({.first = next_, .last = std::min(last, part->last_index())})
                .prefix(parts_.entries_max, parts_.bytes_max);
    next_ = next(taken.last_index());
    if (part->last_index() < next_) read_.pop_front();
  }
  const bool has_entries = !read_.empty() && read_.back();
  const IndexRange left{has_entries ? next(read_.back()->last_index()) : next_, range.last};
  while (parts() < kPartsMax && reading_ < left.size())
    read_part(range.last);
  return taken;
}

void ReadAhead::drop() {
  unread_.reset();
  read_.clear();
}

/// The bytes of a part decide where it ends, so only the lane knows where the next one begins.
void ReadAhead::read_part(LogIndex last) {
  ++reading_;
  lane_.post(lane_task(
      parts_.runtime,
      [parts = parts_, unread = unread_, last]() -> Result<EntryView> {
        PROA_TRY(EntryView part, read_part_of(parts, {*unread, last}));
        *unread = *unread + part.size();
        return part;
      },
      lifetime_.guard([this, unread = unread_](Result<EntryView> part) {
        --reading_;
        if (unread == unread_ && !(part && part->empty())) read_.push_back(std::move(part));
        turn_.request_turn();
      })));
}

}  // namespace proa::driver
