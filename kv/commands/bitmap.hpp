#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

// Bit 0 of a string is the highest bit of its first byte. Zeros follow its end.

namespace proa::kv {

/// From `first` to before `end`, inside a string.
struct BitRange {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

bool bit_at(std::string_view text, std::uint64_t offset);
void set_bit(std::span<char> text, std::uint64_t offset, bool value);
std::uint64_t count_bits(std::string_view text, BitRange range);
std::optional<std::uint64_t> find_bit(std::string_view text, BitRange range, bool value);

enum class BitOperation : std::uint8_t {
  all,              ///< AND
  any,              ///< OR
  odd,              ///< XOR
  none,             ///< NOT
  only_first,       ///< DIFF
  only_others,      ///< DIFF1
  first_and_other,  ///< ANDOR
  one               ///< ONE
};
/// `result` is as long as the longest source. There is at least one.
void combine_bits(BitOperation operation, std::span<const std::string_view> sources,
                  std::span<char> result);

/// An integer inside a string, the highest bit first.
struct BitField {
  enum class Overflow : std::uint8_t { wrap, saturate, fail };

  std::uint64_t offset = 0;
  unsigned bits = 0;  ///< up to 64 with a sign, and 63 without
  bool is_signed = false;

  std::int64_t read(std::string_view text) const;
  void write(std::span<char> text, std::int64_t value) const;
  // What the field can hold of a value or a sum. Nothing: it does not fit, with Overflow::fail.
  std::optional<std::int64_t> fit(std::int64_t value, Overflow overflow) const;
  std::optional<std::int64_t> add(std::int64_t value, std::int64_t more, Overflow overflow) const;
};

}  // namespace proa::kv
