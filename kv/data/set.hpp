#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "kv/data/dictionary.hpp"
#include "kv/data/type.hpp"

namespace proa::kv {

/// While it has only had integers, and at most kIntegersMax, its members are in numeric order.
/// Afterwards they have the order of a Dictionary.
class Set {
 public:
  static constexpr Type kType = Type::set;
  static constexpr std::size_t kIntegersMax = 512;

  /// A member, or the end. Valid until the set changes.
  class Cursor {
   public:
    explicit operator bool() const { return static_cast<bool>(entry_); }
    /// Valid only while this cursor exists and stays here: it holds the digits of an integer.
    std::string_view operator*() const;
    void next();

   private:
    friend class Set;
    Cursor(const Set& set, std::uint64_t rank);

    Dictionary::Cursor entry_;
    std::string_view integers_ = {};  ///< this one and the later ones
    std::size_t width_;
    mutable std::array<char, 20> digits_ = {};
  };

  bool empty() const { return members_.empty(); }
  std::uint64_t size() const;
  std::uint64_t bytes() const { return members_.bytes(); }
  void prefetch() const { members_.prefetch(); }
  std::string_view encoding() const;
  void discard(Garbage& garbage) && { std::move(members_).discard(garbage); }
  /// The pieces: the width of its integers and their bytes, or 0 and those of a Dictionary.
  void save(PieceSink& sink) const;
  static Result<Set> load(PieceSource& source);

  bool contains(std::string_view member) const;
  Cursor at(std::uint64_t rank) const { return {*this, rank}; }  ///< up to size()
  Dictionary::Page scan(std::uint64_t cursor, std::uint64_t count) const;

  bool add(std::string_view member);  ///< true: it is new. It must not point into this set
  bool erase(std::string_view member);
  void erase_at(std::uint64_t rank);

 private:
  bool has_integers() const { return width_ != 0; }
  std::string_view integers() const;
  void add_integer(std::int64_t number);
  void spell_integers();

  /// Integers are the value of its only entry: `width_` bytes each, little endian, ascending.
  [[no_unique_address]] Dictionary members_{Dictionary::kSmallSetMax};
  std::uint8_t width_ = 2;  ///< 0: each member is a name
};

}  // namespace proa::kv
