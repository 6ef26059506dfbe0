#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kv/rdb/reader.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::rdb {

/// The elements of a collection in one of its encodings. Errors of all functions: as Reader.
class Elements {
 public:
  virtual ~Elements() = default;
  virtual bool at_end() const = 0;
  virtual Result<std::string> next() = 0;  ///< an integer as its digits
  Result<std::int64_t> next_integer();
};

/// Elements in one string, after a header. The reader must outlive this object.
class PackedElements : public Elements {
 public:
  explicit PackedElements(Reader& from) : from_(from) {}
  PackedElements(const PackedElements&) = delete;
  PackedElements& operator=(const PackedElements&) = delete;

  Result<void> open();  ///< reads the string; comes before the other functions
  bool at_end() const final { return source_.rest().empty(); }
  Result<std::string> next() final;

 protected:
  /// Returns the number of elements, or kUncounted.
  virtual Result<std::uint64_t> read_header() = 0;
  virtual Result<std::string> read_element() = 0;

  static constexpr std::uint64_t kUncounted = UINT64_MAX;
  Reader& bytes() { return bytes_; }
  std::size_t position() const { return end_ - source_.rest().size(); }
  std::size_t size() const { return block_.size(); }
  Result<std::string> text(std::uint64_t length);
  Result<std::string> integer(std::size_t length);  ///< the lowest byte first
  // A listpack and a ziplist begin with their size in 4 bytes, and end with the byte 255.
  Result<void> read_frame();
  Result<std::uint64_t> read_count();  ///< 2 bytes; 65535 stands for any number

 private:
  Result<void> check_count() const;

  Reader& from_;
  std::string block_ = {};
  std::size_t end_ = 0;  ///< of the elements
  MemorySource source_{{}};
  Reader bytes_{source_, 0};
  std::uint64_t left_ = 0;
};

}  // namespace proa::kv::rdb
