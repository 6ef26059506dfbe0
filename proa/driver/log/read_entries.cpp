#include "proa/driver/log/read_entries.hpp"

#include <utility>

#include "proa/wire/entry_codec.hpp"

namespace proa::driver {

Result<EntryView> read_entries(const LogStore& logs, IndexRange range, std::size_t bytes_max) {
  PROA_TRY(EntryView entries, logs.read(range, bytes_max));
  if (entries.first_index() != range.first) {
    return fail(Errc::log_not_found, "a read of " + logs.log_name() + " did not begin with entry " +
                                         to_string(range.first) + ", as LogStore::read must");
  }
  if (range.last < entries.last_index()) entries = entries.sub(range);
  return wire::with_encoded_form(std::move(entries));
}

}  // namespace proa::driver
