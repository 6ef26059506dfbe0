#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/data/stream.hpp"

namespace proa::kv {

/// What a deletion does about groups that still need an entry.
enum class StreamReferences : std::uint8_t {
  keep,   ///< KEEPREF: it stays pending
  erase,  ///< DELREF: it is no longer pending
  wait    ///< ACKED: it is not deleted until all groups have read and acknowledged it
};
std::optional<StreamReferences> stream_references_of(std::string_view word);

/// The numbers are replies of XDELEX.
enum class StreamDeletion : std::int8_t { absent = -1, deleted = 1, needed = 2 };
StreamDeletion delete_stream_entry(Stream& stream, StreamId id, StreamReferences references);

struct StreamTrim {
  std::uint64_t length_max = UINT64_MAX;
  StreamId id_min = {};
  std::uint64_t deletions_max = UINT64_MAX;
  StreamReferences references = StreamReferences::keep;
};
/// Deletes the oldest entries and returns their number.
std::uint64_t trim_stream(Stream& stream, const StreamTrim& trim, Garbage& garbage);

}  // namespace proa::kv
