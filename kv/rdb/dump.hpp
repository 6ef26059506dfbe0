#pragma once

#include <cstdint>
#include <string_view>

#include "kv/data/value.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

// Values in the format of DUMP: the type, the value as in a snapshot of Redis (RDB), the version of
// that format in 2 bytes and a CRC-64 of everything before in 8 bytes, both little endian.

/// In the oldest version that expresses the value. Leaves out expired fields.
SharedBytes dump_of(const Value& value, UnixTime now);
/// The detail of an error is the reply of Redis. Errors: corrupt, unsupported_protocol.
Result<Value> value_of_dump(std::string_view dump);
/// At least the length that the compressed strings in a dump expand to; exact for one string.
/// It does not parse the value, so it is quick and needs no memory.
std::uint64_t expanded_bytes_of_dump(std::string_view dump);

}  // namespace proa::kv
