#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "proa/base/guarded.hpp"

namespace proa::detail {

/// Memory for which the kernel is asked to use one huge page. Not from the allocator: its memory
/// may have scattered pages already, and the advice would stay on that memory when the program uses
/// it for something else. Threads: one at a time.
class HugePage {
 public:
  static constexpr std::size_t kBytes = std::size_t{2} << 20;

  HugePage();  ///< throws std::bad_alloc
  std::span<std::byte> bytes() const { return bytes_; }

 private:
  struct Unmap {
    void operator()(void* mapping) const;
  };

  std::unique_ptr<void, Unmap> mapping_;
  std::span<std::byte> bytes_;  ///< in mapping_
};

/// Lends huge pages. It makes one only while all others are lent, and keeps at most one free page
/// for each user. With a page for each file, each segment would need a fresh one. Threads: any; one
/// at a time for each user.
class HugePagePool {
 public:
  class User {
   public:
    explicit User(HugePagePool& pool);  ///< `pool` must outlive the user
    ~User();
    User(const User&) = delete;
    User& operator=(const User&) = delete;

    /// Returns `use(the bytes of a page)`. They hold what another user has left there.
    template <class F>
    auto with_page(F&& use) {
      HugePage page = pool_.take();
      auto result = std::forward<F>(use)(page.bytes());
      pool_.give_back(std::move(page));
      return result;
    }

   private:
    HugePagePool& pool_;
  };

 private:
  struct State {
    std::size_t users = 0;
    std::vector<HugePage> free = {};

    std::optional<HugePage> pop();
    std::optional<HugePage> pop_surplus();
  };

  HugePage take();
  void give_back(HugePage page);

  Guarded<State> state_;
};

}  // namespace proa::detail
