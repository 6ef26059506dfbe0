#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/commands/call.hpp"
#include "kv/data/dictionary.hpp"
#include "kv/pattern.hpp"

// What SCAN, HSCAN, SSCAN and ZSCAN share. A function that returns nothing has written the reply.

namespace proa::kv {

/// The option that a command has besides MATCH and COUNT.
enum class ScanOption : std::uint8_t { none, type, no_values };

struct ScanRequest {
  std::uint64_t cursor = 0;
  std::uint64_t count = 10;
  std::optional<std::string_view> pattern = {};
  std::optional<std::string_view> type = {};  ///< as the client wrote it
  bool no_values = false;

  bool accepts(std::string_view name) const { return !pattern || matches(*pattern, name); }
};

std::optional<std::uint64_t> parse_scan_cursor(const Call& call, std::size_t at);
/// The options begin at the argument `at`.
std::optional<ScanRequest> parse_scan_options(const Call& call, std::size_t at,
                                              std::uint64_t cursor, ScanOption option);

/// Writes a reply up to the array of its elements, which the caller writes.
void begin_scan_reply(ReplyWriter& reply, std::uint64_t next_cursor);

template <class Collection>
struct CollectionScan {
  const Collection& collection;
  ScanRequest request = {};
};

/// Reads `key cursor [options]`, with the checks in the order of Redis.
template <class Collection>
std::optional<CollectionScan<Collection>> parse_collection_scan(
    const Call& call, ScanOption option = ScanOption::none) {
  const auto cursor = parse_scan_cursor(call, 2);
  if (!cursor) return std::nullopt;
  const auto* collection = call.keys.read<Collection>(call.args[1]);
  if (collection == nullptr) return std::nullopt;
  if (collection->empty()) {
    begin_scan_reply(call.reply, 0);
    call.reply.array(0);
    return std::nullopt;
  }
  const auto request = parse_scan_options(call, 3, *cursor, option);
  if (!request) return std::nullopt;
  return CollectionScan<Collection>{*collection, *request};
}

/// Writes the whole reply for a Dictionary or a Set. `write` gets each entry or member of the page,
/// and returns how many replies it has written for it: none unless the request accepts it.
template <class Entries, class Write>
void reply_scan_page(ReplyWriter& reply, const Entries& entries, const ScanRequest& request,
                     Write write) {
  const Dictionary::Page page = entries.scan(request.cursor, request.count);
  begin_scan_reply(reply, page.next_cursor);
  const std::size_t mark = reply.mark();
  std::uint64_t written = 0;
  auto entry = entries.at(page.first);
  for (std::uint64_t i = 0; i < page.count && reply.is_wanted(); ++i, entry.next())
    written += static_cast<std::uint64_t>(write(*entry));
  reply.before(mark, &ReplyWriter::array, written);
}

}  // namespace proa::kv
