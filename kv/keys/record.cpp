#include "kv/keys/record.hpp"

#include <algorithm>
#include <new>

#include "kv/limits.hpp"
#include "proa/base/checksum.hpp"

namespace proa::kv {

static_assert(kKeyBytesMax <= UINT32_MAX);

KeyView::KeyView(ByteView key) : text(text_of(key)), hash(crc32c(key)) {}

Record::Record(KeyView key)
    : hash_(key.hash), key_bytes_(static_cast<std::uint32_t>(key.text.size())) {}

Record::Owner Record::make(KeyView key) {
  void* const memory = ::operator new(sizeof(Record) + key.text.size());
  std::ranges::copy(key.text, static_cast<char*>(memory) + sizeof(Record));
  return Owner{new (memory) Record{key}};
}

void Record::Free::operator()(Record* record) const {
  record->~Record();
  ::operator delete(record);
}

Record::Owner Record::copy() const {
  Owner same = make(key());
  same->item = item;
  same->deadline = deadline;
  same->due = due;
  return same;
}

}  // namespace proa::kv
