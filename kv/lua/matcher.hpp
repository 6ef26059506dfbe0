#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "kv/lua/work.hpp"

namespace proa::kv::lua {

/// Matches a pattern of Lua 5.1 in one subject, and counts each step.
///
/// A pattern has no alternatives, so it is a list of items, each of which takes some bytes. The
/// matcher goes forward while items fit, and otherwise back to the last item that can take another
/// number of bytes. That needs no recursion.
class Matcher {
 public:
  /// `pattern` has no leading anchor, and ends at its first zero byte. As in Lua, a mistake in it
  /// raises an error only when a match gets there.
  Matcher(Work& work, std::string_view pattern, std::string_view subject);

  struct Match {
    std::size_t begin = 0;
    std::size_t end = 0;
  };
  /// The first match that begins at `from`, or also later unless `is_anchored`.
  std::optional<Match> find(std::size_t from, bool is_anchored);

  // Of the last match:

  std::size_t capture_count() const { return capture_count_; }
  /// The first is 0. It is the whole match if the pattern has no captures.
  void push_capture(std::size_t number) const;
  /// Pushes all, or else the whole match. Returns their number.
  int push_captures() const;

 private:
  using Bytes = std::bitset<256>;
  enum class Kind : std::uint8_t {
    one,       ///< a byte of the set
    optional,  ///< `?`
    longest,   ///< `*`; `+` is `one` and then this
    shortest,  ///< `-`
    balanced,  ///< `%b`
    frontier,  ///< `%f`
    repeated,  ///< `%1`
    end,       ///< `$`
  };
  struct Item {
    Bytes set = {};
    std::size_t begin = 0;  ///< in the subject, while the item is part of the match
    Kind kind = Kind::one;
    char first = 0;  ///< the opening byte, or the number of a capture
    char last = 0;   ///< the closing byte
  };
  /// Holds the bytes of the items from `first` to before `end`.
  struct Capture {
    std::uint32_t first = 0;
    std::uint32_t end = 0;
    bool is_closed = false;
    bool is_position = false;
  };

  // These consume the start of `pattern_`. They set `mistake_` if it is wrong.
  void parse_item();
  void parse_parenthesis();
  void parse_escape();
  void parse_repetition(const Bytes& set);
  Bytes parse_set();

  bool match_at(std::size_t start);
  std::optional<std::size_t> first_end(const Item& item);
  std::optional<std::size_t> other_end(const Item& item, std::size_t end) const;
  std::optional<std::size_t> balanced_end(const Item& item);
  std::optional<std::size_t> repeated_end(const Item& item);
  bool has(const Item& item, std::size_t at) const;
  std::size_t begin_of(std::size_t item) const;
  std::string_view bytes_of(std::size_t first_item, std::size_t end_item) const;

  Work& work_;
  std::string_view pattern_;  ///< the part that is not parsed yet
  std::string_view subject_;
  std::pmr::vector<Item> items_;
  const char* mistake_ = nullptr;  ///< follows the last item
  std::array<Capture, LUA_MAXCAPTURES> captures_ = {};
  std::size_t capture_count_ = 0;
  std::size_t end_ = 0;  ///< of the last match
};

}  // namespace proa::kv::lua
