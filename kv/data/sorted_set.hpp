#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"

namespace proa::kv {

/// Members in the order of their scores, and of their bytes where scores are equal. No score is
/// NaN, and -0 is stored as 0. Threads: as Tree.
class SortedSet {
 public:
  static constexpr Type kType = Type::sorted_set;
  // Beyond one of these a set becomes large, and stays so. Redis has the same limits.
  static constexpr std::uint64_t kSmallSizeMax = 128;
  static constexpr std::size_t kSmallMemberBytesMax = 64;

  struct Element {
    std::string_view member = {};
    double score = 0;
  };

  /// As Tree::Cursor.
  class Cursor {
   public:
    explicit Cursor(Tree::Cursor place) : place_(place) {}
    explicit operator bool() const { return static_cast<bool>(place_); }
    Element operator*() const;
    std::uint64_t rank() const { return place_.rank(); }
    void next() { place_.next(); }
    void previous() { place_.previous(); }

   private:
    Tree::Cursor place_;
  };

  bool empty() const { return items_.empty(); }
  std::uint64_t size() const { return items_.size(); }
  std::uint64_t bytes() const;
  std::string_view encoding() const;
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<SortedSet> load(PieceSource& source);

  Cursor at(std::uint64_t rank) const { return Cursor(items_.at(rank)); }  ///< up to size()
  /// The first element that is not before this score and member.
  Cursor lower_bound(double score, std::string_view member = {}) const;
  std::optional<double> score_of(std::string_view member) const;

  // `member` must not point into this set.
  bool add(std::string_view member, double score);  ///< or moves it; true: it is new
  bool erase(std::string_view member);
  void erase(std::uint64_t first, std::uint64_t count, Garbage& garbage);

 private:
  Tree items_ = {};  ///< eight bytes that have the order of the score, then the member
};

}  // namespace proa::kv
