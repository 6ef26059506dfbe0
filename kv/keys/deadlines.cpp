#include "kv/keys/deadlines.hpp"

#include <algorithm>
#include <array>

#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv {
namespace {

constexpr std::uint64_t kDeadlineSign = std::uint64_t{1} << 63;

/// Bytes that have the order of Due.
class DueItem {
 public:
  explicit DueItem(Deadlines::Due due) {
    const auto time = static_cast<std::uint64_t>(due.deadline.milliseconds) ^ kDeadlineSign;
    std::ranges::copy(big_endian(due.hash), std::ranges::copy(big_endian(time), bytes_.data()).out);
  }
  std::string_view text() const { return text_of(bytes_); }

 private:
  std::array<std::byte, sizeof(std::uint64_t) + sizeof(std::uint32_t)> bytes_ = {};
};

}  // namespace

Deadlines::Deadlines(std::vector<Due> all) {
  std::ranges::sort(all);
  for (const Due& due : all)
    items_.push_back(DueItem{due}.text());
  if (!all.empty()) first_ = all.front().deadline;
}

Deadlines::Due Deadlines::operator[](std::uint64_t rank) const {
  const std::byte* const item = view_of(items_[rank]).data();
  const std::uint64_t time = from_big_endian<std::uint64_t>(item) ^ kDeadlineSign;
  return {.deadline = {static_cast<std::int64_t>(time)},
          .hash = from_big_endian<std::uint32_t>(item + sizeof(time))};
}

void Deadlines::replace(std::uint32_t hash, UnixTime before, UnixTime after) {
  if (before != UnixTime{}) {
    const DueItem item{{before, hash}};
    const Tree::Cursor found = items_.lower_bound(item.text());
    PROA_ASSERT(found && *found == item.text());
    items_.erase(found.rank());
    if (before == first_) first_ = items_.empty() ? UnixTime{} : (*this)[0].deadline;
  }
  if (after != UnixTime{}) {
    const DueItem item{{after, hash}};
    items_.insert(items_.lower_bound(item.text()).rank(), item.text());
    first_ = earlier_deadline(first_, after);
  }
}

void Deadlines::clear(Garbage& garbage) {
  garbage.add(std::exchange(items_, {}));
  first_ = {};
}

}  // namespace proa::kv
