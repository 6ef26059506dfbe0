#include "proa/store/memory_log_store.hpp"

#include <algorithm>
#include <deque>

#include "proa/store/format/log_outline.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {

struct MemoryLogStore::Content {
  struct Piece {
    EntryView entries = {};
    std::uint64_t end = 0;  ///< that of the piece before, plus the bytes of these entries
  };
  store::LogOutline outline = {};
  std::deque<Piece> pieces = {};  ///< consecutive; cover the outline's range

  std::uint64_t end() const { return pieces.empty() ? 0 : pieces.back().end; }
  void append(const EntryView& entries) {
    pieces.push_back({.entries = entries, .end = end() + entries.encoded_bytes()});
  }

  void cut_suffix(LogIndex from) {
    outline.cut_suffix(from);
    while (!pieces.empty() && pieces.back().entries.last_index() >= from) {
      const EntryView last = std::move(pieces.back().entries);
      pieces.pop_back();
      if (last.first_index() < from) append(last.sub({last.first_index(), previous(from)}));
    }
  }

  void cut_prefix(LogIndex first) {
    outline.cut_prefix(first);
    while (!pieces.empty() && pieces.front().entries.last_index() < first) {
      pieces.pop_front();
    }
    if (pieces.empty()) return;
    EntryView& oldest = pieces.front().entries;
    if (oldest.first_index() < first) oldest = oldest.sub({first, oldest.last_index()});
  }

  EntryView sub(IndexRange range) const {
    auto piece = std::ranges::partition_point(
        pieces, [&](const Piece& one) { return one.entries.last_index() < range.first; });
    EntryView found;
    for (; piece != pieces.end() && piece->entries.first_index() <= range.last; ++piece) {
      const EntryView& entries = piece->entries;
      found.append(entries.sub({std::max(range.first, entries.first_index()),
                                std::min(range.last, entries.last_index())}));
    }
    return found;
  }
};

MemoryLogStore::MemoryLogStore() : content_(std::make_unique<Guarded<Content>>()) {}
MemoryLogStore::~MemoryLogStore() = default;

Result<LogSummary> MemoryLogStore::open() {
  return content_->with([](const Content& content) { return content.outline.summary(); });
}

Result<EntryView> MemoryLogStore::read(IndexRange range, std::size_t bytes_max) const {
  return content_->with([&](const Content& content) -> Result<EntryView> {
    if (!content.outline.contains(range.first)) {
      return fail(Errc::log_not_found, "entry " + to_string(range.first) + " is not in the log");
    }
    const IndexRange there{range.first, std::min(range.last, content.outline.last())};
    return content.sub(there).prefix(SIZE_MAX, bytes_max);
  });
}

Result<void> MemoryLogStore::write(const LogBatch& batch) {
  const LogIndex first = batch.entries.first_index();
  PROA_TRY(const EntriesSummary added, wire::summarize(batch.entries, previous(first)));
  content_->with([&](Content& content) {
    PROA_ASSERT(!batch.truncate_from || !batch.restart_after);
    if (batch.truncate_from) content.cut_suffix(*batch.truncate_from);
    if (batch.restart_after) {
      content.outline.restart(next(batch.restart_after->index));
      content.pieces.clear();
    }
    content.outline.append(added);
    if (!batch.entries.empty()) content.append(batch.entries);
    content.outline.hint(batch.commit_hint);
  });
  return {};
}

Result<void> MemoryLogStore::truncate_prefix(LogIndex last_removed) {
  content_->with([&](Content& content) { content.cut_prefix(next(last_removed)); });
  return {};
}

LogIndex MemoryLogStore::first_within(std::uint64_t bytes) const {
  return content_->with([&](const Content& content) {
    const auto first = std::ranges::partition_point(content.pieces, [&](const Content::Piece& one) {
      return content.end() - one.end + one.entries.encoded_bytes() > bytes;
    });
    return first == content.pieces.end() ? next(content.outline.last())
                                         : first->entries.first_index();
  });
}

}  // namespace proa
