#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "proa/base/result.hpp"

namespace proa::kv::rdb {

inline constexpr std::size_t kLzfFactorMax = 88;  ///< of the lengths of output and input

/// From the format LZF. The result must have exactly `bytes`. Errors: corrupt.
Result<std::string> decompress(std::string_view input, std::size_t bytes);

}  // namespace proa::kv::rdb
