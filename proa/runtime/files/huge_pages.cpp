#include "proa/runtime/files/huge_pages.hpp"

#include <sys/mman.h>

#include <new>

namespace proa::detail {
namespace {

/// Twice the page, so that a huge page fits at any address. Untouched pages take no memory.
constexpr std::size_t kMappingBytes = 2 * HugePage::kBytes;

}  // namespace

HugePage::HugePage() {
  void* start =
      ::mmap(nullptr, kMappingBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (start == MAP_FAILED) throw std::bad_alloc{};
  mapping_.reset(start);
  std::size_t room = kMappingBytes;
  std::align(kBytes, kBytes, start, room);
  bytes_ = {static_cast<std::byte*>(start), kBytes};
  ::madvise(start, kBytes, MADV_HUGEPAGE);  // only advice
}

void HugePage::Unmap::operator()(void* mapping) const { ::munmap(mapping, kMappingBytes); }

HugePagePool::User::User(HugePagePool& pool) : pool_(pool) {
  pool_.state_.with([](State& state) { ++state.users; });
}

HugePagePool::User::~User() {
  pool_.state_.with([](State& state) {
    --state.users;
    return state.pop_surplus();
  });
}

HugePage HugePagePool::take() {
  std::optional<HugePage> page = state_.with([](State& state) { return state.pop(); });
  return page ? *std::move(page) : HugePage{};
}

void HugePagePool::give_back(HugePage page) {
  state_.with([&](State& state) {
    state.free.push_back(std::move(page));
    return state.pop_surplus();
  });
}

/// The page that was used last: the processor's cache may still have it.
std::optional<HugePage> HugePagePool::State::pop() {
  if (free.empty()) return std::nullopt;
  HugePage page = std::move(free.back());
  free.pop_back();
  return page;
}

/// Returns the page, so that it is unmapped outside of the lock.
std::optional<HugePage> HugePagePool::State::pop_surplus() {
  return free.size() > users ? pop() : std::nullopt;
}

}  // namespace proa::detail
