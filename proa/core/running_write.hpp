#pragma once

#include <cstdint>
#include <optional>

#include "proa/base/time.hpp"
#include "proa/core/limits.hpp"

namespace proa::core {

/// How long a write may take: `limit`, and as long again for each kWriteBytesPerLimit.
constexpr Duration write_limit(Duration limit, std::uint64_t bytes) {
  return multiplied(limit, 1 + bytes / kWriteBytesPerLimit);
}

/// How long the disk has been busy with one write. Threads: one at a time.
class RunningWrite {
 public:
  /// The disk gets a write. It begins at once unless others are under way.
  void add(Instant now) {
    if (!since_) since_ = now;
  }
  void set_bytes(std::uint64_t bytes) { bytes_ = bytes; }
  /// Writes have become durable. With `more` the next one begins.
  void end(Instant now, bool more) {
    since_ = more ? std::optional{now} : std::nullopt;
    bytes_ = 0;
  }

  Duration duration(Instant now) const { return since_ ? now - *since_ : Duration{}; }
  bool exceeds(Duration limit, Instant now) const {
    return since_ && write_limit(limit, bytes_) <= duration(now);
  }

 private:
  std::optional<Instant> since_ = {};  ///< absent: no write is under way
  std::uint64_t bytes_ = 0;            ///< 0: not large
};

}  // namespace proa::core
