#include "kv/rdb/listpack.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "kv/integer.hpp"
#include "kv/rdb/format.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {
namespace {

// The first byte of an element. Below these it is an integer of 7 bits.
constexpr std::uint64_t kPackedText6 = 0x80;
constexpr std::uint64_t kPackedInteger13 = 0xC0;
constexpr std::uint64_t kPackedText12 = 0xE0;
constexpr std::uint64_t kPackedText32 = 0xF0;
constexpr std::uint64_t kPackedInteger = 0xF1;  ///< and the next ones, for these widths
constexpr auto kPackedWidths = std::to_array<std::size_t>({2, 3, 4, 8});

/// The link at the end of an element has its size. The first byte has the highest bits, and the
/// others have the bit 0x80.
std::size_t shortest_link_bytes(std::uint64_t size) {
  return (static_cast<std::size_t>(std::bit_width(size)) + 6) / 7;
}

/// For the sizes 2^14 - 1 and 2^21 - 1, other versions than Redis 8.8 and Valkey 9.1 may begin a
/// link with a needless 0. Each accepts only its own form.
std::size_t padded_link_bytes(std::uint64_t size) {
  return size < 128 ? 1 : shortest_link_bytes(size + 1);
}

std::string back_link(std::uint64_t size, std::size_t bytes) {
  std::string link;
  for (std::size_t i = bytes; i-- > 0;)
    link += static_cast<char>((size >> (7 * i) & 0x7F) | (link.empty() ? 0U : 0x80U));
  return link;
}

void append_little(std::string& into, std::uint64_t number, std::size_t bytes) {
  into += text_of(ByteView{little_endian(number)}.first(bytes));
}

void append_big(std::string& into, std::uint64_t number, std::size_t bytes) {
  into += text_of(ByteView{big_endian(number)}.last(bytes));
}

}  // namespace

Result<std::uint64_t> Listpack::read_header() {
  PROA_TRY(read_frame());
  return read_count();
}

Result<std::string> Listpack::read_element() {
  const std::size_t start = position();
  PROA_TRY(std::string element, read_content());
  const std::size_t element_bytes = position() - start;
  PROA_TRY(const std::string_view first, bytes().raw(1));
  const std::size_t link_bytes =
      first.front() == '\0' ? padded_link_bytes(element_bytes) : shortest_link_bytes(element_bytes);
  PROA_TRY(const std::string_view others, bytes().raw(link_bytes - 1));
  if (std::string(first).append(others) != back_link(element_bytes, link_bytes))
    return damaged("a listpack has a wrong link");
  return element;
}

Result<std::string> Listpack::read_content() {
  PROA_TRY(const std::uint64_t form, bytes().big(1));
  if (form < kPackedText6) return std::to_string(form);
  if (form < kPackedInteger13) return text(form - kPackedText6);
  if (form < kPackedText32) {
    PROA_TRY(const std::uint64_t low, bytes().big(1));
    if (form >= kPackedText12) return text((form - kPackedText12) << 8 | low);
    return std::to_string(with_sign(form << 8 | low, 13));
  }
  if (form == kPackedText32) {
    PROA_TRY(const std::uint64_t length, bytes().little(4));
    return text(length);
  }
  if (form - kPackedInteger >= kPackedWidths.size())
    return damaged("an element of a listpack has an unknown form");
  return integer(kPackedWidths[form - kPackedInteger]);
}

void ListpackWriter::add(std::string_view text) {
  if (const auto number = parse_integer(text)) return add_integer(*number);
  const std::size_t start = bytes();
  if (text.size() < 1U << 6) {
    append_big(elements_, kPackedText6 | text.size(), 1);
  } else if (text.size() < 1U << 12) {
    append_big(elements_, kPackedText12 << 8 | text.size(), 2);
  } else {
    append_little(elements_, text.size() << 8 | kPackedText32, 5);
  }
  elements_ += text;
  end_element(start);
}

void ListpackWriter::add_integer(std::int64_t number) {
  const std::size_t start = bytes();
  const auto bits = static_cast<std::uint64_t>(number);
  if (bits < kPackedText6) {
    append_big(elements_, bits, 1);
  } else if (fits_bits(number, 13)) {
    append_big(elements_, kPackedInteger13 << 8 | (bits & 0x1FFF), 2);
  } else {
    std::size_t form = 0;
    while (!fits_bits(number, 8 * kPackedWidths[form]))
      ++form;
    append_big(elements_, kPackedInteger + form, 1);
    append_little(elements_, bits, kPackedWidths[form]);
  }
  end_element(start);
}

void ListpackWriter::end_element(std::size_t start) {
  elements_ += back_link(bytes() - start, shortest_link_bytes(bytes() - start));
  ++count_;
}

std::string ListpackWriter::finished() const {
  constexpr std::size_t kFrameBytes = 7;
  std::string whole;
  append_little(whole, bytes() + kFrameBytes, 4);
  append_little(whole, std::min<std::uint64_t>(count_, UINT16_MAX), 2);
  whole += elements_;
  whole += '\xFF';
  return whole;
}

}  // namespace proa::kv::rdb
