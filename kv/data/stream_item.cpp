#include "kv/data/stream_item.hpp"

#include <algorithm>
#include <bit>
#include <charconv>

#include "kv/integer.hpp"

namespace proa::kv {

StreamItem& StreamItem::number(std::uint64_t value) {
  const auto further = std::min(static_cast<unsigned>(std::bit_width(value | 1U) - 1) / 7, 8U);
  std::array<char, 9> encoded = {};
  for (unsigned at = further; at > 0; --at, value >>= 8U)
    encoded[at] = static_cast<char>(value);
  encoded[0] = static_cast<char>((0xff00U >> further) | value);
  return bytes({encoded.data(), further + 1});
}

StreamItem& StreamItem::text(std::string_view value) {
  const std::int64_t integer = parse_integer(value).value_or(-1);
  if (integer >= 0) return number(2 * static_cast<std::uint64_t>(integer) + 1);
  return number(2 * value.size()).bytes(value);
}

StreamItem& StreamItem::name(std::string_view value) {
  for (std::size_t zero = value.find('\0'); zero != std::string_view::npos;
       zero = value.find('\0')) {
    bytes(value.substr(0, zero + 1)).number(1);
    value.remove_prefix(zero + 1);
  }
  return bytes(value).number(0).number(0);
}

StreamItem& StreamItem::bytes(std::string_view value) {
  if (size_ + value.size() <= short_.size()) {
    std::ranges::copy(value, short_.data() + size_);
  } else {
    if (long_.empty()) long_.assign(**this);
    long_.append(value);
  }
  size_ += value.size();
  return *this;
}

std::uint64_t StreamItemReader::number() {
  const std::string_view head = bytes(1);
  if (head.empty()) return 0;
  const auto first = static_cast<std::uint8_t>(head[0]);
  const auto further = static_cast<unsigned>(std::countl_one(first));
  std::uint64_t value = first & (0xffU >> further);
  for (const char byte : bytes(further))
    value = (value << 8U) | static_cast<std::uint8_t>(byte);
  return value;
}

std::string_view StreamItemReader::text() {
  const std::uint64_t head = number();
  if (head % 2 == 0) return bytes(head / 2);
  char* const first = digits_.data();
  return {first, std::to_chars(first, first + digits_.size(), head / 2).ptr};
}

std::string StreamItemReader::name() {
  std::string value;
  while (true) {
    value.append(bytes(rest_.find('\0')));
    bytes(1);
    if (number() == 0) return value;
    value.push_back('\0');
  }
}

std::string_view StreamItemReader::bytes(std::uint64_t count) {
  if (count > rest_.size()) {
    is_cut_ = true;
    return rest_ = {};
  }
  const std::string_view part = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return part;
}

PrefixRanks::PrefixRanks(const Tree& tree, std::string_view prefix)
    : first(tree.lower_bound(prefix).rank()), count(after_prefix(tree, prefix).rank() - first) {}

Tree::Cursor after_prefix(const Tree& tree, std::string_view prefix) {
  const std::size_t last = prefix.find_last_not_of('\xff');
  const auto raised = static_cast<char>(static_cast<std::uint8_t>(prefix[last]) + 1);
  return tree.lower_bound(*StreamItem{}.bytes(prefix.substr(0, last)).bytes({&raised, 1}));
}

void put_by_prefix(Tree& tree, std::string_view item, std::size_t key_bytes) {
  const std::string_view key = item.substr(0, key_bytes);
  const Tree::Cursor place = tree.lower_bound(key);
  if (is_at_prefix(place, key)) return tree.replace(place.rank(), item);
  tree.insert(place.rank(), item);
}

bool erase_by_prefix(Tree& tree, std::string_view prefix) {
  const Tree::Cursor place = tree.lower_bound(prefix);
  if (!is_at_prefix(place, prefix)) return false;
  tree.erase(place.rank());
  return true;
}

}  // namespace proa::kv
