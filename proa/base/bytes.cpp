#include "proa/base/bytes.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

#include "proa/base/detail/byte_order.hpp"

namespace proa {

namespace {

/// One allocation for the bytes and their reference count.
template <std::size_t kBytesMax>
SharedBytes copy_of_few(ByteView bytes) {
  struct alignas(std::max_align_t) Block {
    std::array<std::byte, kBytesMax> room = {};
  };
  auto block = std::make_shared<Block>();
  std::ranges::copy(bytes, block->room.begin());
  const ByteView view{block->room.data(), bytes.size()};
  return {std::move(block), view};
}

}  // namespace

// None of these blocks needs more memory than a vector with its bytes.
SharedBytes SharedBytes::copy_of(ByteView bytes) {
  if (bytes.empty()) return take(std::vector<std::byte>{});
  if (bytes.size() <= 16) return copy_of_few<16>(bytes);
  if (bytes.size() <= 48) return copy_of_few<48>(bytes);
  if (bytes.size() <= 80) return copy_of_few<80>(bytes);
  if (bytes.size() <= 112) return copy_of_few<112>(bytes);
  return take(std::vector<std::byte>{bytes.begin(), bytes.end()});
}

SharedBytes SharedBytes::take(std::vector<std::byte> bytes) {
  static constexpr std::byte kEmpty{};  // present though empty: its address is not null
  if (bytes.empty()) return {nullptr, ByteView{&kEmpty, 0}};
  auto owner = std::make_shared<const std::vector<std::byte>>(std::move(bytes));
  const ByteView view{*owner};
  return {std::move(owner), view};
}

SharedBytes SharedBytes::take(std::string text) {
  auto owner = std::make_shared<const std::string>(std::move(text));
  const ByteView view = view_of(*owner);
  return {std::move(owner), view};
}

SharedBytes bytes_of(std::int64_t value) {
  return SharedBytes::copy_of(ByteView{little_endian(static_cast<std::uint64_t>(value))});
}

SharedBytes bytes_of(std::string_view text) { return SharedBytes::copy_of(text); }

std::optional<std::int64_t> as_int64(ByteView bytes) {
  if (bytes.size() != sizeof(std::int64_t)) return std::nullopt;
  return static_cast<std::int64_t>(from_little_endian(bytes));
}

}  // namespace proa
