#pragma once

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

#include "kv/store.hpp"

// For tests: snapshots in memory.

namespace proa::kv {

class StringSink final : public SnapshotSink {
 public:
  Result<void> write(ByteView bytes) override {
    written.append(text_of(bytes));
    return {};
  }
  Result<void> close() override { return {}; }
  Result<void> cancel() override { return {}; }
  const std::string& id() const override { return written; }
  std::string written = {};
};

/// Returns at most `step` bytes for each read.
class StringSource final : public ByteSource {
 public:
  explicit StringSource(std::string_view text, std::size_t step = SIZE_MAX)
      : rest_(view_of(text)), step_(step) {}
  Result<std::size_t> read(std::span<std::byte> buffer) override {
    const std::size_t bytes = std::min({buffer.size(), step_, rest_.size()});
    if (bytes > 0) std::memcpy(buffer.data(), rest_.data(), bytes);
    rest_ = rest_.subspan(bytes);
    return bytes;
  }

 private:
  ByteView rest_;
  std::size_t step_;
};

inline std::string snapshot_of(Store& store) {
  StringSink sink;
  PROA_ASSERT((*store.snapshot())->write_to(sink).has_value());
  return sink.written;
}

}  // namespace proa::kv
