#pragma once

#include <cstddef>

#include "proa/port/log_store.hpp"

namespace proa::driver {

/// LogStore::read with a check, since the store may be the user's. The result begins with the first
/// entry of `range`, so a loop over `range` ends. It has no entry beyond `range`. Its entries are
/// encoded, because limits count encoded bytes. Blocking.
/// Errors: those of the store; log_not_found if its result begins otherwise.
Result<EntryView> read_entries(const LogStore& logs, IndexRange range, std::size_t bytes_max);

}  // namespace proa::driver
