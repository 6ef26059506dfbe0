#pragma once

#include "kv/data/value.hpp"
#include "kv/rdb/format.hpp"
#include "kv/rdb/reader.hpp"
#include "kv/rdb/writer.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv::rdb {

/// Refuses empty collections, duplicates and NaN. A hash may have expired fields. Errors: as
/// Reader.
Result<Value> read_value(Reader& from, Encoding encoding);

/// The oldest one that expresses the value at this time.
Encoding encoding_for(const Value& value, UnixTime now);
/// In that encoding, without its number. Leaves out expired fields; a hash must have another one.
void write_value(Writer& into, const Value& value, UnixTime now);

}  // namespace proa::kv::rdb
