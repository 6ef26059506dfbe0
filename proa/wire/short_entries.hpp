#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "proa/base/result.hpp"
#include "proa/model/entry.hpp"

// Entries as the log stores them. Most entries differ from the one before only in Index and Data.
// Such an entry is stored short: as the msgpack string of its Data. docs/storage.md has the format.
namespace proa::wire {

struct ShortenedEntries {
  std::vector<ByteView> pieces = {};  ///< views of the entries and of `strings`
  std::size_t bytes = 0;              ///< of all pieces
  std::unique_ptr<std::byte[]> strings = {};
};

/// The result is valid as long as `entries` are. All stay whole if the caller gains nothing: judged
/// by the last entry, fewer than `saving_min` bytes would be saved. They also stay whole if their
/// mean size is kDataApartMin or more: the copies would cost more than they save.
ShortenedEntries shorten(const EntryView& entries, std::size_t saving_min = 1);

/// Returns exactly the encoded entries that shorten() was given; the first has the index `first`.
/// Errors: protocol_error.
Result<SharedBytes> expand(const SharedBytes& shortened, LogIndex first);

}  // namespace proa::wire
