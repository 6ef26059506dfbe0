#include "kv/commands/common_subsequence.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "kv/limits.hpp"

namespace proa::kv {
namespace {

/// The lengths of the common subsequences of all beginnings of two texts.
class Lengths {
 public:
  Lengths(std::string_view a, std::string_view b)
      : columns_(b.size() + 1), cells_((a.size() + 1) * columns_) {
    for (std::size_t i = 1; i <= a.size(); ++i) {
      for (std::size_t j = 1; j <= b.size(); ++j) {
        cells_[i * columns_ + j] =
            a[i - 1] == b[j - 1] ? at(i - 1, j - 1) + 1 : std::max(at(i - 1, j), at(i, j - 1));
      }
    }
  }
  std::uint32_t at(std::size_t i, std::size_t j) const { return cells_[i * columns_ + j]; }

 private:
  std::size_t columns_;
  std::vector<std::uint32_t> cells_;
};

/// Bytes that are the same in both texts: [a, a + size) and [b, b + size).
struct Range {
  std::size_t a = 0;
  std::size_t b = 0;
  std::size_t size = 0;
};

/// From the end of the texts to their beginning.
std::vector<Range> common_ranges(std::string_view a, std::string_view b, const Lengths& lengths) {
  std::vector<Range> ranges;
  bool extends = false;  // the last range may grow
  for (std::size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] == b[j - 1]) {
      --i;
      --j;
      if (!extends) ranges.push_back({});
      ranges.back() = {.a = i, .b = j, .size = ranges.back().size + 1};
      extends = true;
    } else {
      lengths.at(i - 1, j) > lengths.at(i, j - 1) ? --i : --j;
      extends = false;
    }
  }
  return ranges;
}

SharedBytes text_of_ranges(std::string_view a, const std::vector<Range>& ranges) {
  std::string text;
  for (auto range = ranges.rbegin(); range != ranges.rend(); ++range)
    text += a.substr(range->a, range->size);
  return SharedBytes::take(std::move(text));
}

void add_bounds(std::vector<Part>& parts, std::size_t first, std::size_t size) {
  parts.emplace_back(ArrayHead{2});
  parts.emplace_back(static_cast<std::int64_t>(first));
  parts.emplace_back(static_cast<std::int64_t>(first + size - 1));
}

}  // namespace

StepReply common_subsequence(ByteView a, ByteView b, QueryKind form, std::int64_t bytes_min) {
  if ((a.size() + 1) * (b.size() + 1) > kCommonSubsequenceCellsMax) {
    return Refusal{"ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"};
  }
  const std::string_view first = text_of(a);
  const std::string_view second = text_of(b);
  const Lengths lengths{first, second};
  const std::int64_t length = lengths.at(a.size(), b.size());
  if (form == QueryKind::common_length) return length;
  std::vector<Range> ranges = common_ranges(first, second, lengths);
  if (form == QueryKind::common_text) return text_of_ranges(first, ranges);

  std::erase_if(ranges, [&](const Range& range) {
    return static_cast<std::int64_t>(range.size) < bytes_min;
  });
  const bool with_sizes = form == QueryKind::common_ranges_with_sizes;
  Parts reply;
  reply.all.emplace_back(MapHead{2});
  reply.all.emplace_back(SharedBytes::copy_of("matches"));
  reply.all.emplace_back(ArrayHead{ranges.size()});
  for (const Range& range : ranges) {
    reply.all.emplace_back(ArrayHead{with_sizes ? 3U : 2U});
    add_bounds(reply.all, range.a, range.size);
    add_bounds(reply.all, range.b, range.size);
    if (with_sizes) reply.all.emplace_back(static_cast<std::int64_t>(range.size));
  }
  reply.all.emplace_back(SharedBytes::copy_of("len"));
  reply.all.emplace_back(length);
  return reply;
}

}  // namespace proa::kv
