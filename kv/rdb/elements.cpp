#include "kv/rdb/elements.hpp"

#include "kv/integer.hpp"
#include "kv/rdb/format.hpp"

namespace proa::kv::rdb {

Result<std::int64_t> Elements::next_integer() {
  PROA_TRY(const std::string digits, next());
  const auto number = parse_integer(digits);
  if (!number) return damaged("an element is no integer");
  return *number;
}

Result<void> PackedElements::open() {
  PROA_TRY(block_, from_.block());
  end_ = block_.size();
  source_ = MemorySource(block_);
  PROA_TRY(left_, read_header());
  return check_count();
}

Result<std::string> PackedElements::next() {
  PROA_TRY(std::string element, read_element());
  if (left_ != kUncounted) --left_;
  PROA_TRY(check_count());
  PROA_TRY(from_.spend(element.size()));
  return element;
}

Result<void> PackedElements::check_count() const {
  if (left_ != kUncounted && at_end() != (left_ == 0)) return damaged("a count is wrong");
  return {};
}

Result<std::string> PackedElements::text(std::uint64_t length) {
  if (length > kValueBytesMax) return too_long(length, kValueBytesMax);
  PROA_TRY(const std::string_view taken, bytes_.raw(length));
  return std::string(taken);
}

Result<std::string> PackedElements::integer(std::size_t length) {
  PROA_TRY(const std::uint64_t number, bytes_.little(length));
  return std::to_string(with_sign(number, 8 * length));
}

Result<void> PackedElements::read_frame() {
  if (!block_.ends_with('\xFF')) return damaged("a packed list has no end");
  source_ = MemorySource(std::string_view(block_).substr(0, --end_));
  PROA_TRY(const std::uint64_t declared, bytes_.little(4));
  if (declared != size()) return damaged("a packed list has a wrong size");
  return {};
}

Result<std::uint64_t> PackedElements::read_count() {
  PROA_TRY(const std::uint64_t count, bytes_.little(2));
  return count == UINT16_MAX ? kUncounted : count;
}

}  // namespace proa::kv::rdb
