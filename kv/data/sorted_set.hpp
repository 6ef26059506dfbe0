#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/data/dictionary.hpp"
#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"

namespace proa::kv {

/// Members in the order of their scores, and of their bytes where scores are equal. No score is
/// NaN, and -0 is stored as 0. Threads: as Tree.
class SortedSet {
 public:
  static constexpr Type kType = Type::sorted_set;

  struct Element {
    std::string_view member = {};
    double score = 0;
  };

  /// As Tree::Cursor.
  class Cursor {
   public:
    explicit Cursor(const Tree::Cursor& place) : place_(place) {}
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
  std::uint64_t bytes() const { return items_.bytes() + scores_.bytes(); }
  void prefetch() const { items_.prefetch(); }
  /// It has never been beyond the limits of a listpack of Redis.
  bool is_small() const { return scores_.empty(); }
  std::string_view encoding() const { return is_small() ? "listpack" : "skiplist"; }
  void discard(Garbage& garbage) &&;
  /// The pieces: 1 if it is small, the number of elements, and each item of the tree.
  void save(PieceSink& sink) const;
  static Result<SortedSet> load(PieceSource& source);

  Cursor at(std::uint64_t rank) const { return Cursor(items_.at(rank)); }  ///< up to size()
  /// The first element that is not before this score and member.
  Cursor lower_bound(double score, std::string_view member = {}) const;
  std::optional<double> score_of(std::string_view member) const { return place_of(member).score; }

  /// As Dictionary::scan. The ranks of the page are for `scanned`.
  Dictionary::Page scan(std::uint64_t cursor, std::uint64_t count) const;
  Element scanned(std::uint64_t rank) const;

  /// For a change that depends on the old score, with only one search.
  struct Place {
    std::optional<double> score = {};  ///< nothing: the member is absent
    std::uint64_t rank = 0;            ///< in the dictionary; in the tree for a small set
  };
  Place place_of(std::string_view member) const;

  // `member` must not point into this set.
  bool add(std::string_view member, double score);  ///< or moves it; true: it is new
  /// `place` is that of `member`, and the set has not changed since.
  void set_at(const Place& place, std::string_view member, double score);
  bool erase(std::string_view member);
  /// Its time grows with the erased or the remaining elements, whichever are fewer.
  void erase(std::uint64_t first, std::uint64_t count, Garbage& garbage);

 private:
  void erase_item(const Place& place, std::string_view member);
  void fill_scores();

  Tree items_ = {};       ///< eight bytes that have the order of the score, then the member
  Dictionary scores_{0};  ///< those eight bytes for each member, unless the set is small
};

}  // namespace proa::kv
