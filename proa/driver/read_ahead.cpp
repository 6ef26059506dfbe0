#include "proa/driver/read_ahead.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/driver/read_entries.hpp"

namespace proa::driver {

Result<EntryView> ReadAhead::take(IndexRange range) {
  PROA_ASSERT(!range.empty());
  if (unread_ == nullptr || range.first != next_) {
    drop();
    next_ = range.first;
    unread_ = std::make_shared<LogIndex>(next_);
  }
  EntryView taken;
  if (!read_.empty()) {
    PROA_TRY(const EntryView part, read_.front());
    taken = part.sub({.first = next_, .last = std::min(range.last, part.last_index())});
    next_ = next(taken.last_index());
    if (part.last_index() < next_) read_.pop_front();
  }
  const std::uint64_t left = IndexRange{.first = next_, .last = range.last}.size();
  while (parts() < std::min<std::uint64_t>(kPartsMax, left))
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
        const IndexRange range{.first = *unread,
                               .last = std::min(last, previous(*unread + parts.entries_max))};
        if (range.empty()) return EntryView{};
        PROA_TRY(EntryView part, read_entries(*parts.logs, range, parts.bytes_max));
        *unread = next(part.last_index());
        return part;
      },
      lifetime_.guard([this, unread = unread_](Result<EntryView> part) {
        --reading_;
        if (unread == unread_ && !(part && part->empty())) read_.push_back(std::move(part));
        turn_.request_turn();
      })));
}

}  // namespace proa::driver
