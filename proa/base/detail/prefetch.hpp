// A large round does not fit the nearest caches, and its thread may have changed the core since the
// last one. A store then waits for its cache line, and an atomic operation for all earlier stores.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

namespace proa {

/// Asks the processor for memory that will be written soon, and does not wait.
inline void prefetch_for_write(std::span<const std::byte> memory) {
  constexpr std::size_t kCacheLineBytes = 64;
  for (std::size_t at = 0; at < memory.size(); at += kCacheLineBytes) {
#ifdef __x86_64__
    // The builtin has this instruction only with -mprfchw.
    asm volatile("prefetchw {(%0)|[%0]}" : : "r"(memory.data() + at));
#else
    __builtin_prefetch(memory.data() + at, 1);
    asm volatile("");  // g++ removes the calls of a function that only prefetches
#endif
  }
}

/// Call it for each write of `bytes` to a buffer that is filled from its start. It prefetches the
/// memory of a later write.
inline void prefetch_later_bytes(std::span<const std::byte> unwritten, std::size_t bytes) {
  constexpr std::size_t kDistance = 2048;
  if (unwritten.size() <= kDistance) return;
  prefetch_for_write(unwritten.subspan(kDistance, std::min(bytes, unwritten.size() - kDistance)));
}

/// Call it for each element that a vector gets. It prefetches the reserved memory of a later one.
template <class T>
void prefetch_later_element(const std::vector<T>& growing) {
  const std::span unwritten{growing.data() + growing.size(), growing.capacity() - growing.size()};
  prefetch_later_bytes(std::as_bytes(unwritten), sizeof(T));
}

}  // namespace proa
