#include "kv/data/edited_value.hpp"

#include <algorithm>
#include <cstring>
#include <memory>

namespace proa::kv {
namespace {

/// Frees the memory of an edited value, and knows how much of it is in use.
struct EditedMemory {
  std::byte* begin = nullptr;
  std::size_t used = 0;
  std::size_t size = 0;
  void operator()(const std::byte* memory) const { delete[] memory; }
};

EditedMemory* memory_of(const SharedBytes& value) {
  return std::get_deleter<EditedMemory>(value.owner());
}

void copy(ByteView from, std::byte* to) {
  if (!from.empty()) std::memcpy(to, from.data(), from.size());
}

bool is_only_owner(const SharedBytes& value) {
  if (value.owner().use_count() != 1) return false;
  // use_count does not order our writes after the reads of a thread that has dropped its copy.
  // Dropping a copy here does. ThreadSanitizer would not see a fence.
  std::shared_ptr<const void>{value.owner()}.reset();
  return true;
}

bool may_write_in_place(const SharedBytes& value, std::size_t offset, std::size_t bytes_after) {
  const EditedMemory* const memory = memory_of(value);
  if (memory == nullptr || value.data() != memory->begin || bytes_after > memory->size)
    return false;
  // A longer value may use the bytes behind this one.
  const bool is_unused = value.size() == memory->used && offset >= memory->used;
  return is_unused || is_only_owner(value);
}

std::shared_ptr<const void> copy_with_room(const SharedBytes& value, std::size_t bytes) {
  // An edited value that grows will probably grow again.
  const bool grows_again = memory_of(value) != nullptr && bytes > value.size();
  if (grows_again) bytes = std::max(bytes, std::min(bytes + bytes / 4, kValueBytesMax));
  auto* const fresh = new std::byte[bytes];
  copy(value, fresh);
  return {fresh, EditedMemory{.begin = fresh, .size = bytes}};
}

}  // namespace

SharedBytes append(const SharedBytes& value, ByteView more) {
  return overwrite(value, value.size(), more);
}

SharedBytes overwrite(const SharedBytes& value, std::size_t offset, ByteView part) {
  const std::size_t bytes = std::max(value.size(), offset + part.size());
  std::shared_ptr<const void> owner =
      may_write_in_place(value, offset, bytes) ? value.owner() : copy_with_room(value, bytes);
  EditedMemory& memory = *std::get_deleter<EditedMemory>(owner);
  if (offset > value.size()) std::memset(memory.begin + value.size(), 0, offset - value.size());
  copy(part, memory.begin + offset);
  memory.used = bytes;
  return {std::move(owner), ByteView{memory.begin, bytes}};
}

void RangeCopies::unshare(SharedBytes& range) {
  const EditedMemory* const memory = memory_of(range);
  if (memory == nullptr || range.size() > std::min(bytes_left_, memory->size / kFraction)) return;
  bytes_left_ -= range.size();
  range = SharedBytes::copy_of(range.view());
}

}  // namespace proa::kv
