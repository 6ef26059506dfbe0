#pragma once

#include "kv/rdb/elements.hpp"

namespace proa::kv::rdb {

/// The bytes of each integer: 4 bytes | their number: 4 bytes | the integers
class Intset final : public PackedElements {
 public:
  using PackedElements::PackedElements;

 private:
  Result<std::uint64_t> read_header() override;
  Result<std::string> read_element() override { return integer(width_); }

  std::size_t width_ = 0;
};

}  // namespace proa::kv::rdb
