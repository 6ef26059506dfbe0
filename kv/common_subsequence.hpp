#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace proa::kv {

/// Of several longest common subsequences, the one that Redis finds.
struct CommonSubsequence {
  /// Bytes that are the same in both texts: [a, a + size) and [b, b + size).
  struct Range {
    std::size_t a = 0;
    std::size_t b = 0;
    std::size_t size = 0;
  };

  std::string text = {};
  std::vector<Range> ranges = {};  ///< from the end of the texts to their beginning
};

/// Takes one step and one bit for each pair of bytes. Leaves out ranges below `range_bytes_min`.
CommonSubsequence common_subsequence(std::string_view a, std::string_view b,
                                     std::int64_t range_bytes_min);

}  // namespace proa::kv
