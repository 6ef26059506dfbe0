#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kv/rdb/elements.hpp"

// The packed list of streams, and of all collections since Redis 7:
//
//     size: 4 bytes | count: 2 | elements | 255
//     element = form | content | size of these two, 7 bits in each byte

namespace proa::kv::rdb {

class Listpack final : public PackedElements {
 public:
  using PackedElements::PackedElements;

 private:
  Result<std::uint64_t> read_header() override;
  Result<std::string> read_element() override;
  Result<std::string> read_content();
};

class ListpackWriter {
 public:
  void add(std::string_view text);
  void add_integer(std::int64_t number);
  void add_count(std::uint64_t number) { add_integer(static_cast<std::int64_t>(number)); }
  std::string finished() const;

 private:
  std::size_t bytes() const { return elements_.size(); }
  void end_element(std::size_t start);

  std::string elements_ = {};
  std::uint64_t count_ = 0;
};

}  // namespace proa::kv::rdb
