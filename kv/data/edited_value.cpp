#include "kv/data/edited_value.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "kv/limits.hpp"

namespace proa::kv {
namespace {

/// Frees the memory of an edited value, and knows its size.
struct EditedMemory {
  std::byte* begin = nullptr;
  std::size_t size = 0;
  void operator()(const std::byte* memory) const { delete[] memory; }
};

bool is_only_owner(const SharedBytes& value, std::size_t idle_owners) {
  if (std::cmp_not_equal(value.owner().use_count(), idle_owners + 1)) return false;
  // use_count does not order our writes after the reads of a thread that has dropped its copy.
  // Dropping a copy here does. ThreadSanitizer would not see a fence.
  std::shared_ptr<const void>{value.owner()}.reset();
  return true;
}

SharedBytes copy_with_room(const SharedBytes& value, std::size_t bytes) {
  auto* const fresh = new std::byte[bytes];
  std::ranges::copy(value.view(), fresh);
  return {{fresh, EditedMemory{.begin = fresh, .size = bytes}}, {fresh, value.size()}};
}

}  // namespace

void make_editable(SharedBytes& value, std::size_t bytes_min, std::size_t idle_owners) {
  const std::size_t bytes = std::max(value.size(), bytes_min);
  const auto* const memory = std::get_deleter<EditedMemory>(value.owner());
  const bool fits = memory != nullptr && value.data() == memory->begin && bytes <= memory->size;
  if (!fits || !is_only_owner(value, idle_owners)) {
    // An edited value that grows will probably grow again.
    const bool grows_again = memory != nullptr && bytes > value.size();
    const std::size_t with_room = std::max(bytes, std::min(bytes + bytes / 4, kStringBytesMax));
    value = copy_with_room(value, grows_again ? with_room : bytes);
  }
  const std::size_t before = value.size();
  if (bytes == before) return;
  value = {value.owner(), {value.data(), bytes}};
  std::ranges::fill(editable_bytes(value).subspan(before), '\0');
}

}  // namespace proa::kv
