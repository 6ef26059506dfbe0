#pragma once

#include <atomic>
#include <cstdint>

#include "kv/data/shared.hpp"

namespace proa::kv {

/// Counts the owners of a `Part` that `new` has made, for Shared. A copy has one owner.
template <class Part>
class Owners {
 public:
  void add_owner() const { owners_.fetch_add(1, std::memory_order_relaxed); }
  bool has_one_owner() const { return owners_.load(std::memory_order_acquire) == 1; }
  static void drop_owner(const Part* part) {
    if (part->owners_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete part;
  }
  Owners& operator=(const Owners&) = delete;

 private:
  friend Part;
  Owners() = default;
  Owners(const Owners&) {}

  mutable std::atomic<std::uint32_t> owners_ = 1;
};

/// Makes a part that is absent, and copies one that has other owners.
template <class Part>
Part& writable(Shared<Part>& part) {
  if (!part) {
    part = Shared<Part>{new Part};
  } else if (!part.is_alone()) {
    part = Shared<Part>{new Part{*part}};
  }
  return *part;
}

}  // namespace proa::kv
