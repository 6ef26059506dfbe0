#pragma once

#include "kv/limits.hpp"
#include "proa/base/bytes.hpp"

// Values that APPEND or SETRANGE has changed. They have memory of a kind that later commands can
// write to. Threads: one at a time for values that share memory; others may read and drop them.

namespace proa::kv {

/// Returns `value` with `more` after it. The value stays as it is, but from the second call on the
/// result shares its memory, which has room behind it; so repeated calls copy little more than what
/// they add.
SharedBytes append(const SharedBytes& value, ByteView more);

/// Returns `value` with `part` at `offset`; zeros fill a gap. The result must replace `value`: if
/// nothing else has its memory, the bytes may change in place. So code that reads a value outside
/// the store must hold its SharedBytes, not only a view.
SharedBytes overwrite(const SharedBytes& value, std::size_t offset, ByteView part);

/// A reply that shares an edited value makes the next overwrite copy all of it, and keeps the old
/// one in memory. So a short range of such a value becomes a copy.
class RangeCopies {
 public:
  static constexpr std::size_t kFraction = 16;  ///< of the value: up to this a range is short
  // All copies for one entry of the log, and for one Store::Reader, which may run on the loop.
  static constexpr std::size_t kEntryBytesMax = kValueBytesMax / kFraction;
  static constexpr std::size_t kReaderBytesMax = std::size_t{64} << 10;

  explicit RangeCopies(std::size_t bytes_max) : bytes_left_(bytes_max) {}
  void unshare(SharedBytes& range);

 private:
  std::size_t bytes_left_;
};

}  // namespace proa::kv
