#pragma once

#include <cstddef>
#include <span>

#include "proa/base/bytes.hpp"

// Long strings that commands change in place. Threads: one at a time for values that share memory;
// others may read and drop them.

namespace proa::kv {

/// Gives `value` memory that nothing else has, and extends it with zeros to `bytes_min`. From the
/// second call on, that memory has room behind it, so repeated growth copies little. Code that
/// reads a value outside the store must hold its SharedBytes, not only a view. So many
/// `idle_owners` may share the memory: they do not read it until the change is taken back.
void make_editable(SharedBytes& value, std::size_t bytes_min, std::size_t idle_owners = 0);

/// After make_editable, and before `value` is copied.
inline std::span<char> editable_bytes(const SharedBytes& value) {
  return {const_cast<char*>(text_of(value).data()), value.size()};
}

}  // namespace proa::kv
