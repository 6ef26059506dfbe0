#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "kv/commands/call.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {

/// The count of SRANDMEMBER, HRANDFIELD or ZRANDMEMBER. Nothing: the error is written.
std::optional<std::int64_t> parse_pick_count(const Call& call, std::size_t at);

/// Random ranks below `size`. A negative count allows repetitions. A count of at least `size` gives
/// all ranks in their order.
class Picks {
 public:
  Picks(Random& random, std::uint64_t size, std::int64_t count);

  std::uint64_t count() const { return count_; }
  std::uint64_t next();  ///< at most count() times

 private:
  std::uint64_t rank_at(std::uint64_t place) const;

  Random& random_;
  std::uint64_t size_;
  bool repeats_;
  std::uint64_t count_;
  std::uint64_t taken_ = 0;
  /// A Fisher-Yates shuffle of all ranks. Only places that hold another rank are stored.
  std::map<std::uint64_t, std::uint64_t> moved_ = {};
};

}  // namespace proa::kv
