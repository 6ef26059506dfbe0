#pragma once

#include <cstdint>

#include "kv/data/stream.hpp"
#include "kv/rdb/format.hpp"
#include "kv/rdb/reader.hpp"
#include "kv/rdb/writer.hpp"

// A stream has nodes, its history, and its groups. Each later encoding adds parts. A node is an id
// of 16 bytes and a listpack:
//
//     entries | deleted entries | number of names | names | 0 | entry...
//     entry = flags | id, as two differences | fields | number of its elements before this one
//     fields = values, with kSameNames; otherwise their number, and each name with its value

namespace proa::kv::rdb {

inline constexpr std::int64_t kDeletedEntry = 1;
inline constexpr std::int64_t kSameNames = 2;

/// Errors: as Reader.
Result<Stream> read_stream(Reader& from, Encoding encoding);

Encoding encoding_of_stream(const Stream& stream);  ///< the oldest one that expresses it
void write_stream(Writer& into, const Stream& stream);

}  // namespace proa::kv::rdb
