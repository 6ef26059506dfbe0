#include "kv/rdb/lzf.hpp"

#include <algorithm>
#include <cstdint>

#include "kv/rdb/format.hpp"

namespace proa::kv::rdb {
namespace {

Failure damaged_lzf() { return damaged("a compressed string is invalid"); }

/// Copies `length` bytes from `distance` before `to`. They may include those that it writes.
void repeat(char* to, std::size_t distance, std::size_t length) {
  constexpr std::size_t kShortCopy = 16;  // a loop is faster than a call
  const char* const from = to - distance;
  if (length <= kShortCopy) {
    for (std::size_t i = 0; i < length; ++i)
      to[i] = from[i];
    return;
  }
  for (const char* const end = to + length; to < end;)
    to = std::copy_n(from, std::min(end - to, to - from), to);
}

/// Of the format LZF, which copies bytes of the input or earlier ones of the output. Returns the
/// length of the output. With nullptr it only checks; else `output` has room for that length.
Result<std::size_t> expand(std::string_view input, char* output) {
  constexpr std::size_t kLiteralsMax = 32;
  constexpr std::size_t kLongCopy = 7;
  std::size_t bytes = 0;
  std::size_t at = 0;
  const auto next = [&]() -> std::size_t { return static_cast<std::uint8_t>(input[at++]); };
  while (at < input.size()) {
    const std::size_t control = next();
    if (control < kLiteralsMax) {
      const std::size_t literals = control + 1;
      if (input.size() - at < literals) return damaged_lzf();
      if (output != nullptr) input.copy(output + bytes, literals, at);
      at += literals;
      bytes += literals;
      continue;
    }
    const bool is_long = (control >> 5) == kLongCopy;
    if (input.size() - at < (is_long ? 2U : 1U)) return damaged_lzf();
    const std::size_t length = 2 + (control >> 5) + (is_long ? next() : 0);
    const std::size_t distance = ((control & 0x1FU) << 8) + next() + 1;
    if (distance > bytes) return damaged_lzf();
    if (output != nullptr) repeat(output + bytes, distance, length);
    bytes += length;
  }
  return bytes;
}

}  // namespace

Result<std::string> decompress(std::string_view input, std::size_t bytes) {
  // Checks before it allocates: the output may be much longer than the input.
  PROA_TRY(const std::size_t found, expand(input, nullptr));
  if (found != bytes) return damaged_lzf();
  std::string output(bytes, '\0');
  PROA_TRY(expand(input, output.data()));
  return output;
}

}  // namespace proa::kv::rdb
