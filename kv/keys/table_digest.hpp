#pragma once

#include <cstdint>

#include "kv/keys/table.hpp"

namespace proa::kv {

/// Hashes the time of the log, and the keys that have not expired by then, with their values and
/// deadlines. Servers of different versions compare the result, so it must never change.
std::uint64_t digest_of(const TableImage& image, UnixTime log_time);

}  // namespace proa::kv
