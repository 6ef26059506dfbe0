#pragma once

#include <cstdint>

#include "kv/keys/databases.hpp"

namespace proa::kv {

/// Of the time of the log, the settings, and the keys that have not expired, with their values and
/// deadlines. Servers of different versions compare it, so it must not change.
std::uint64_t digest_of(const DatabasesImage& image);

}  // namespace proa::kv
