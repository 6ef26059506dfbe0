#include "kv/common_subsequence.hpp"

#include <algorithm>
#include <utility>

namespace proa::kv {
namespace {

/// For all beginnings of two texts whose last bytes differ: whether they have more in common
/// without the last byte of `a` than without that of `b`.
class SubsequenceChoices {
 public:
  SubsequenceChoices(std::string_view a, std::string_view b)
      : is_turned_(a.size() < b.size()),
        columns_(std::min(a.size(), b.size())),
        bits_(a.size() * b.size()) {
    if (is_turned_) std::swap(a, b);
    std::vector<std::uint32_t> lengths(columns_);  // one row, along the shorter text
    auto bit = bits_.begin();
    for (const char byte : a) {
      std::uint32_t left = 0;
      std::uint32_t diagonal = 0;
      for (std::size_t column = 0; column < columns_; ++column) {
        const std::uint32_t above = lengths[column];
        *bit++ = is_turned_ ? left > above : above > left;
        left = lengths[column] = byte == b[column] ? diagonal + 1 : std::max(above, left);
        diagonal = above;
      }
    }
  }
  bool drops_from_a(std::size_t last_of_a, std::size_t last_of_b) const {
    return bits_[is_turned_ ? last_of_b * columns_ + last_of_a : last_of_a * columns_ + last_of_b];
  }

 private:
  bool is_turned_;
  std::size_t columns_;
  std::vector<bool> bits_;
};

}  // namespace

CommonSubsequence common_subsequence(std::string_view a, std::string_view b,
                                     std::int64_t range_bytes_min) {
  const SubsequenceChoices choices{a, b};
  CommonSubsequence found;
  bool extends = false;  // the last range may grow
  for (std::size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] != b[j - 1]) {
      choices.drops_from_a(i - 1, j - 1) ? --i : --j;
      extends = false;
      continue;
    }
    if (!std::exchange(extends, true)) found.ranges.emplace_back();
    found.ranges.back() = {.a = --i, .b = --j, .size = found.ranges.back().size + 1};
    found.text += a[i];
  }
  std::ranges::reverse(found.text);
  std::erase_if(found.ranges, [&](const CommonSubsequence::Range& range) {
    return std::cmp_less(range.size, range_bytes_min);
  });
  return found;
}

}  // namespace proa::kv
