#include "kv/rdb/writer.hpp"

#include "kv/integer.hpp"
#include "kv/rdb/format.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {

void Writer::little(std::uint64_t number, std::size_t bytes) {
  raw(ByteView{little_endian(number)}.first(bytes));
}

void Writer::big(std::uint64_t number, std::size_t bytes) {
  raw(ByteView{big_endian(number)}.last(bytes));
}

void Writer::length(std::uint64_t number) {
  if (number < kLength14) return big(number, 1);
  if (number < 1U << 14) return big(number | std::uint64_t{kLength14} << 8, 2);
  const bool is_32 = number <= UINT32_MAX;
  big(is_32 ? kLength32 : kLength64, 1);
  big(number, is_32 ? 4 : 8);
}

void Writer::string(std::string_view text) {
  if (const auto number = parse_integer(text); number && fits_bits(*number, 32)) {
    const std::size_t log_bytes = fits_bits(*number, 8) ? 0 : fits_bits(*number, 16) ? 1 : 2;
    big(kInteger8 + log_bytes, 1);
    return little(static_cast<std::uint64_t>(*number), std::size_t{1} << log_bytes);
  }
  length(text.size());
  raw(view_of(text));
}

}  // namespace proa::kv::rdb
