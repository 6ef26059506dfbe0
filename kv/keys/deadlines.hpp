#pragma once

#include <compare>
#include <cstdint>
#include <utility>
#include <vector>

#include "kv/data/tree.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {

/// UnixTime{} stands for none.
constexpr UnixTime earlier_deadline(UnixTime a, UnixTime b) {
  return a == UnixTime{} || (b != UnixTime{} && b < a) ? b : a;
}

/// Deadlines with the hashes of their keys, the earliest first.
class Deadlines {
 public:
  struct Due {
    UnixTime deadline = {};
    std::uint32_t hash = 0;
    friend auto operator<=>(const Due&, const Due&) = default;
  };

  Deadlines() = default;
  explicit Deadlines(std::vector<Due> all);  ///< much faster than adding each

  std::uint64_t size() const { return items_.size(); }
  Due operator[](std::uint64_t rank) const;
  UnixTime first() const { return first_; }  ///< UnixTime{}: there is none
  bool is_due(UnixTime time) const { return first_ != UnixTime{} && first_ <= time; }

  /// A key has got another deadline. UnixTime{} stands for none.
  void change(std::uint32_t hash, UnixTime before, UnixTime after) {
    if (before != after) replace(hash, before, after);
  }
  void clear(Garbage& garbage);

 private:
  void replace(std::uint32_t hash, UnixTime before, UnixTime after);

  Tree items_ = {};
  UnixTime first_ = {};
};

}  // namespace proa::kv
