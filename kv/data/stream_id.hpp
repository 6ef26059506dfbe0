#pragma once

#include <compare>
#include <cstdint>
#include <optional>

namespace proa::kv {

struct StreamId {
  std::uint64_t milliseconds = 0;
  std::uint64_t sequence = 0;

  static constexpr StreamId max() { return {UINT64_MAX, UINT64_MAX}; }
  friend constexpr auto operator<=>(const StreamId&, const StreamId&) = default;

  constexpr std::optional<StreamId> next() const {
    if (sequence < UINT64_MAX) return StreamId{milliseconds, sequence + 1};
    if (milliseconds < UINT64_MAX) return StreamId{milliseconds + 1, 0};
    return std::nullopt;
  }
  constexpr std::optional<StreamId> previous() const {
    if (sequence > 0) return StreamId{milliseconds, sequence - 1};
    if (milliseconds > 0) return StreamId{milliseconds - 1, UINT64_MAX};
    return std::nullopt;
  }
};

/// Includes both ends.
struct StreamRange {
  StreamId first = {};
  StreamId last = StreamId::max();

  constexpr bool has(StreamId id) const { return first <= id && id <= last; }
};

}  // namespace proa::kv
