#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kv/data/stream_id.hpp"
#include "kv/data/tree.hpp"

namespace proa::kv {

/// Builds an item for the trees of a stream; a short one without an allocation. Items made of
/// numbers, ids and names compare byte by byte as these parts do. Snapshots hold numbers, ids and
/// texts in this form:
///
///     number  1 to 9 bytes, the highest first. A bit 1 at the start stands for each further byte
///     id      two numbers
///     text    the number 2n + 1 for the integer n, otherwise twice the length and the bytes
///     name    its bytes with a 1 after each 0, and then 0 0
class StreamItem {
 public:
  StreamItem& number(std::uint64_t value);
  StreamItem& id(StreamId value) { return number(value.milliseconds).number(value.sequence); }
  StreamItem& text(std::string_view value);
  StreamItem& name(std::string_view value);
  StreamItem& bytes(std::string_view value);

  std::string_view operator*() const {
    return size_ <= short_.size() ? std::string_view{short_.data(), size_} : long_;
  }

 private:
  std::array<char, 120> short_ = {};
  std::size_t size_ = 0;
  std::string long_ = {};
};

/// Reads the parts of a StreamItem. Beyond the end it gives zeros and empty texts.
class StreamItemReader {
 public:
  explicit StreamItemReader(std::string_view item) : rest_(item) {}

  std::uint64_t number();
  StreamId id() { return {.milliseconds = number(), .sequence = number()}; }
  std::string_view text();  ///< valid until the next one is read
  std::string name();
  std::string_view bytes(std::uint64_t count);

  std::string_view rest() const { return rest_; }
  bool is_cut() const { return is_cut_; }
  bool has_read_all() const { return !is_cut_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool is_cut_ = false;
  std::array<char, 20> digits_ = {};
};

/// The ranks of the items of a sorted tree that begin with a prefix.
struct PrefixRanks {
  PrefixRanks(const Tree& tree, std::string_view prefix);

  std::uint64_t first = 0;
  std::uint64_t count = 0;
};

inline bool is_at_prefix(const Tree::Cursor& cursor, std::string_view prefix) {
  return cursor && (*cursor).starts_with(prefix);
}
/// The first item after all that begin with `prefix`, which has a byte other than 255.
Tree::Cursor after_prefix(const Tree& tree, std::string_view prefix);
inline void insert_sorted(Tree& tree, std::string_view item) {
  tree.insert(tree.lower_bound(item).rank(), item);
}
/// Adds `item`, or replaces the one that has the same first `key_bytes`.
void put_by_prefix(Tree& tree, std::string_view item, std::size_t key_bytes);
bool erase_by_prefix(Tree& tree, std::string_view prefix);  ///< the first such item

}  // namespace proa::kv
