#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "proa/base/guarded.hpp"

namespace proa {

/// Memory for received bytes. A chunk returns to the pool with its last reference and is used
/// again: new pages cost the kernel more than receiving the bytes does. Threads: take() on one;
/// chunks may be released on any.
class ChunkPool {
 public:
  struct Chunk {
    std::shared_ptr<std::byte[]> memory = {};
    std::size_t bytes = 0;
  };
  static constexpr std::size_t kFreeMax = 2;  ///< unused chunks that the pool keeps
  /// A larger chunk is freed with its last reference, so that an idle connection does not hold it.
  static constexpr std::size_t kKeptBytesMax = std::size_t{4} << 20;

  ChunkPool() : free_(std::make_shared<Guarded<std::vector<Free>>>()) {}

  /// At least `bytes`, and not more than twice as many.
  Chunk take(std::size_t bytes);

 private:
  struct Free {
    std::unique_ptr<std::byte[]> memory = {};
    std::size_t bytes = 0;
  };
  using FreeList = Guarded<std::vector<Free>>;
  static void give_back(FreeList& list, Free chunk);

  std::shared_ptr<FreeList> free_;
};

}  // namespace proa
