#pragma once

#include <cstdint>
#include <string_view>

#include "proa/base/bytes.hpp"

namespace proa::kv::rdb {

class Sink {
 public:
  virtual ~Sink() = default;
  virtual void add(ByteView bytes) = 0;
};

/// Writes numbers and strings, without compression.
class Writer {
 public:
  explicit Writer(Sink& sink) : sink_(sink) {}

  void raw(ByteView bytes) { sink_.add(bytes); }
  void little(std::uint64_t number, std::size_t bytes);  ///< the lowest byte first
  void big(std::uint64_t number, std::size_t bytes);
  void length(std::uint64_t number);
  void string(std::string_view text);

 private:
  Sink& sink_;
};

}  // namespace proa::kv::rdb
