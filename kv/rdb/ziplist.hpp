#pragma once

#include "kv/rdb/elements.hpp"

namespace proa::kv::rdb {

/// The packed list of Redis 6 and earlier:
///
///     size: 4 bytes | position of the last element: 4 | count: 2 | elements | 255
///     element = size of the previous one: 1 byte, or 254 and 4 bytes | form | content
class Ziplist final : public PackedElements {
 public:
  using PackedElements::PackedElements;

 private:
  Result<std::uint64_t> read_header() override;
  Result<std::string> read_element() override;
  Result<std::string> read_content();

  std::uint64_t last_position_ = 0;
  std::uint64_t previous_bytes_ = 0;
};

}  // namespace proa::kv::rdb
