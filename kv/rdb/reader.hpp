#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kv/limits.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::rdb {

class Source {
 public:
  virtual ~Source() = default;
  /// Exactly so many, valid until the next call. Errors: corrupt at the end, and those of a file.
  virtual Result<std::string_view> take(std::size_t bytes) = 0;
};

class MemorySource final : public Source {
 public:
  explicit MemorySource(std::string_view bytes) : rest_(bytes) {}
  Result<std::string_view> take(std::size_t bytes) override;
  std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
};

/// Reads numbers and strings. Errors of all functions: corrupt, and those of the source.
class Reader {
 public:
  /// `budget_bytes` limits what compression and shared names may expand the input to.
  Reader(Source& source, std::uint64_t budget_bytes)
      : source_(source), budget_bytes_(budget_bytes) {}

  Result<std::string_view> raw(std::size_t bytes) { return source_.take(bytes); }
  Result<std::uint64_t> little(std::size_t bytes);  ///< a number, the lowest byte first
  Result<std::uint64_t> big(std::size_t bytes);
  Result<std::uint64_t> length();
  Result<std::string> string(std::size_t bytes_max = kValueBytesMax);
  Result<std::string> block() { return string(kStringBytesMax); }  ///< a listpack, for example

  /// Counts an element of this length against the budget. string() calls it.
  Result<void> spend(std::uint64_t bytes);
  std::uint64_t budget_bytes() const { return budget_bytes_; }  ///< that is left

 private:
  Result<std::uint64_t> length_after(std::uint64_t first);
  Result<std::string> compressed(std::size_t bytes_max);

  Source& source_;
  std::uint64_t budget_bytes_;
};

}  // namespace proa::kv::rdb
