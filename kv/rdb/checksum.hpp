#pragma once

#include <cstdint>

#include "proa/base/bytes.hpp"

namespace proa::kv::rdb {

/// The CRC-64 of Redis. `crc` is that of the bytes before these.
std::uint64_t checksum_of(ByteView bytes, std::uint64_t crc = 0);

}  // namespace proa::kv::rdb
