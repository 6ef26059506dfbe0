#pragma once

#include <variant>

#include "kv/level1/reply.hpp"
#include "proa/base/bytes.hpp"

namespace proa::kv {

// Values in the format of DUMP: the type, the value as in a snapshot of Redis (RDB), the version of
// that format in 2 bytes and a CRC-64 of everything before in 8 bytes, both little endian.

/// As Redis 7.0 without compression, which every server from that version on can restore.
SharedBytes dump_of(ByteView value);
/// Also accepts a compressed value. The refusal has the words of Redis.
std::variant<SharedBytes, Refusal> restored(ByteView dump);

}  // namespace proa::kv
