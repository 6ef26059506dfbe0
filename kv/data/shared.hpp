#pragma once

#include <utility>

namespace proa::kv {

/// Owns a part of the data together with snapshots and copies. A change may happen in place only if
/// is_alone(); otherwise it needs a copy. `Part` counts its owners itself, which saves memory:
///
///     void add_owner() const;
///     bool has_one_owner() const;             // acquires
///     static void drop_owner(const Part*);    // the last call frees it
///
/// Threads: one at a time for each Shared; others may read and drop theirs meanwhile.
template <class Part>
class Shared {
 public:
  Shared() = default;
  /// `part` has counted this owner.
  explicit Shared(Part* part) : part_(part) {}
  Shared(const Shared& other) : part_(other.part_) {
    if (part_ != nullptr) part_->add_owner();
  }
  Shared(Shared&& other) noexcept : part_(std::exchange(other.part_, nullptr)) {}
  Shared& operator=(Shared other) noexcept {
    std::swap(part_, other.part_);
    return *this;
  }
  ~Shared() {
    if (part_ != nullptr) Part::drop_owner(part_);
  }

  explicit operator bool() const { return part_ != nullptr; }
  bool is_alone() const { return part_->has_one_owner(); }
  Part* get() const { return part_; }
  Part* operator->() const { return part_; }
  Part& operator*() const { return *part_; }

 private:
  Part* part_ = nullptr;
};

}  // namespace proa::kv
