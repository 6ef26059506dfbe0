#include "kv/rdb/reader.hpp"

#include "kv/rdb/format.hpp"
#include "kv/rdb/lzf.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {

Result<std::string_view> MemorySource::take(std::size_t bytes) {
  if (bytes > rest_.size()) return damaged("the data ends early");
  const std::string_view taken = rest_.substr(0, bytes);
  rest_.remove_prefix(bytes);
  return taken;
}

Result<std::uint64_t> Reader::little(std::size_t bytes) {
  PROA_TRY(const std::string_view taken, raw(bytes));
  return from_little_endian(view_of(taken));
}

Result<std::uint64_t> Reader::big(std::size_t bytes) {
  PROA_TRY(const std::string_view taken, raw(bytes));
  return from_big_endian(view_of(taken));
}

Result<std::uint64_t> Reader::length() {
  PROA_TRY(const std::uint64_t first, big(1));
  return length_after(first);
}

Result<std::uint64_t> Reader::length_after(std::uint64_t first) {
  if (first < kLength14) return first;
  if (first == kLength32) return big(4);
  if (first == kLength64) return big(8);
  if (first > kLength64) return damaged("a length is invalid");
  PROA_TRY(const std::uint64_t low, big(1));
  return (first - kLength14) << 8 | low;
}

Result<std::string> Reader::string(std::size_t bytes_max) {
  PROA_TRY(const std::uint64_t first, big(1));
  if (first == kCompressed) return compressed(bytes_max);
  if (first >= kInteger8 && first <= kInteger32) {
    const std::size_t bytes = std::size_t{1} << (first - kInteger8);
    PROA_TRY(const std::uint64_t number, little(bytes));
    PROA_TRY(spend(bytes));
    return std::to_string(with_sign(number, 8 * bytes));
  }
  PROA_TRY(const std::uint64_t bytes, length_after(first));
  if (bytes > bytes_max) return too_long(bytes, bytes_max);
  PROA_TRY(spend(bytes));
  PROA_TRY(const std::string_view text, raw(bytes));
  return std::string(text);
}

Result<std::string> Reader::compressed(std::size_t bytes_max) {
  PROA_TRY(const std::uint64_t input_bytes, length());
  PROA_TRY(const std::uint64_t bytes, length());
  if (bytes > bytes_max) return too_long(bytes, bytes_max);
  if (input_bytes > 2 * bytes) return damaged("a compressed string is too long");
  PROA_TRY(spend(bytes));
  PROA_TRY(const std::string_view input, raw(input_bytes));
  return decompress(input, bytes);
}

Result<void> Reader::spend(std::uint64_t bytes) {
  constexpr std::uint64_t kElementBytes = 16;  // an empty element also needs time and memory
  if (bytes + kElementBytes > budget_bytes_) return damaged("the value expands too much");
  budget_bytes_ -= bytes + kElementBytes;
  return {};
}

}  // namespace proa::kv::rdb
