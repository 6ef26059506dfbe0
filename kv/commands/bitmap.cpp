#include "kv/commands/bitmap.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <functional>
#include <vector>

#include "kv/integer.hpp"

namespace proa::kv {
namespace {

constexpr std::uint64_t kBitmapWordBits = 64;

/// In the byte order of this machine, which counting and comparing with all zeros or ones ignore.
std::uint64_t bitmap_word_at(std::string_view text, std::uint64_t offset) {
  std::uint64_t word = 0;
  std::memcpy(&word, text.data() + offset / 8, sizeof(word));
  return word;
}

bool begins_with_whole_word(BitRange range) {
  return range.first % 8 == 0 && range.end - range.first >= kBitmapWordBits;
}

/// BITOP works on parts that stay in the processor's cache.
using BitmapBlock = std::array<std::uint64_t, 64>;

BitmapBlock bitmap_block_at(std::string_view text, std::size_t at) {
  BitmapBlock block = {};
  if (at < text.size()) {
    std::memcpy(block.data(), text.data() + at, std::min(sizeof(block), text.size() - at));
  }
  return block;
}

/// What the sources after the first have at each bit.
struct OtherBitmaps {
  std::uint64_t any = 0;
  std::uint64_t several = 0;
  std::uint64_t odd = 0;
  std::uint64_t any_zero = 0;

  void add(std::uint64_t word) {
    several |= any & word;
    any |= word;
    odd ^= word;
    any_zero |= ~word;
  }

  std::uint64_t combined_with(std::uint64_t first, BitOperation operation) const {
    switch (operation) {
      case BitOperation::all:
        return first & ~any_zero;
      case BitOperation::any:
        return first | any;
      case BitOperation::odd:
        return first ^ odd;
      case BitOperation::none:
        return ~first;
      case BitOperation::only_first:
        return first & ~any;
      case BitOperation::only_others:
        return ~first & any;
      case BitOperation::first_and_other:
        return first & any;
      case BitOperation::one:
        break;
    }
    return (first ^ any) & ~several;
  }
};

std::int64_t highest_in(const BitField& field) {
  return static_cast<std::int64_t>((std::uint64_t{1} << (field.bits - (field.is_signed ? 1 : 0))) -
                                   1);
}

std::int64_t lowest_in(const BitField& field) {
  return field.is_signed ? -highest_in(field) - 1 : 0;
}

std::int64_t wrapped_into(const BitField& field, std::uint64_t value) {
  const std::uint64_t unused = kBitmapWordBits - field.bits;
  if (field.is_signed) return static_cast<std::int64_t>(value << unused) >> unused;
  return static_cast<std::int64_t>((value << unused) >> unused);
}

}  // namespace

bool bit_at(std::string_view text, std::uint64_t offset) {
  return offset / 8 < text.size() &&
         (static_cast<std::uint8_t>(text[offset / 8]) & (0x80U >> (offset % 8))) != 0;
}

void set_bit(std::span<char> text, std::uint64_t offset, bool value) {
  if (bit_at({text.data(), text.size()}, offset) != value) {
    text[offset / 8] ^= static_cast<char>(0x80U >> (offset % 8));
  }
}

std::uint64_t count_bits(std::string_view text, BitRange range) {
  std::uint64_t count = 0;
  while (range.first < range.end) {
    if (begins_with_whole_word(range)) {
      count += static_cast<std::uint64_t>(std::popcount(bitmap_word_at(text, range.first)));
      range.first += kBitmapWordBits;
    } else if (bit_at(text, range.first++)) {
      ++count;
    }
  }
  return count;
}

std::optional<std::uint64_t> find_bit(std::string_view text, BitRange range, bool value) {
  const std::uint64_t without = value ? 0 : UINT64_MAX;
  while (range.first < range.end) {
    if (begins_with_whole_word(range) && bitmap_word_at(text, range.first) == without) {
      range.first += kBitmapWordBits;
    } else if (bit_at(text, range.first++) == value) {
      return range.first - 1;
    }
  }
  return std::nullopt;
}

void combine_bits(BitOperation operation, std::span<const std::string_view> sources,
                  std::span<char> result) {
  // Sources that have ended all add zeros, so one of them stands for the others.
  std::vector<std::string_view> longest_first{sources.begin() + 1, sources.end()};
  std::ranges::sort(longest_first, std::greater{}, std::ranges::size);
  for (std::size_t at = 0; at < result.size(); at += sizeof(BitmapBlock)) {
    while (longest_first.size() > 1 && longest_first[longest_first.size() - 2].size() <= at)
      longest_first.pop_back();
    std::array<OtherBitmaps, BitmapBlock{}.size()> others = {};
    for (const std::string_view source : longest_first) {
      const BitmapBlock block = bitmap_block_at(source, at);
      for (std::size_t i = 0; i < block.size(); ++i)
        others[i].add(block[i]);
    }
    BitmapBlock block = bitmap_block_at(sources[0], at);
    for (std::size_t i = 0; i < block.size(); ++i)
      block[i] = others[i].combined_with(block[i], operation);
    std::memcpy(result.data() + at, block.data(), std::min(sizeof(block), result.size() - at));
  }
}

std::int64_t BitField::read(std::string_view text) const {
  std::uint64_t value = 0;
  for (unsigned i = 0; i < bits; ++i)
    value = 2 * value + (bit_at(text, offset + i) ? 1 : 0);
  return wrapped_into(*this, value);
}

void BitField::write(std::span<char> text, std::int64_t value) const {
  for (unsigned i = 0; i < bits; ++i)
    set_bit(text, offset + i, ((value >> (bits - 1 - i)) & 1) != 0);
}

std::optional<std::int64_t> BitField::fit(std::int64_t value, Overflow overflow) const {
  // Without a sign, Redis takes a negative value for a very high one.
  if (!is_signed && value < 0 && overflow == Overflow::saturate) return highest_in(*this);
  return add(0, value, overflow);
}

std::optional<std::int64_t> BitField::add(std::int64_t value, std::int64_t more,
                                          Overflow overflow) const {
  const std::int64_t wrapped =
      wrapped_into(*this, static_cast<std::uint64_t>(value) + static_cast<std::uint64_t>(more));
  if (overflow == Overflow::wrap || kv::add(value, more) == wrapped) return wrapped;
  if (overflow == Overflow::fail) return std::nullopt;
  return more > 0 ? highest_in(*this) : lowest_in(*this);
}

}  // namespace proa::kv
