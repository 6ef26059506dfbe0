#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"

namespace proa::kv {

/// Maps names to values. A small dictionary keeps the order of insertion. Once it has had more
/// entries than its limit, the CRC-32C of the names gives the order. So ranks and the cursors of
/// scans are the same on every server. Threads: as Tree.
class Dictionary {
 public:
  // The limits of Redis's listpacks.
  static constexpr std::uint16_t kSmallHashMax = 512;
  static constexpr std::uint16_t kSmallSetMax = 128;  ///< also for sorted sets
  static constexpr std::size_t kShortBytesMax = 64;

  struct Entry {
    std::string_view name = {};
    std::string_view value = {};
  };

  /// An entry, or the end. Valid until the dictionary changes, as are names and values.
  class Cursor {
   public:
    explicit operator bool() const { return static_cast<bool>(item_); }
    Entry operator*() const;
    std::uint64_t rank() const { return item_.rank(); }
    void next() { item_.next(); }

   private:
    friend class Dictionary;
    Cursor(const Tree::Cursor& item, bool is_small) : item_(item), is_small_(is_small) {}

    Tree::Cursor item_;
    bool is_small_;
  };

  /// The ranks of one step of a scan.
  struct Page {
    std::uint64_t first = 0;
    std::uint64_t count = 0;
    std::uint64_t next_cursor = 0;  ///< 0: the scan ends
  };

  explicit Dictionary(std::uint16_t small_max) : small_max_(small_max) {}

  bool empty() const { return items_.empty(); }
  std::uint64_t size() const { return items_.size(); }
  std::uint64_t bytes() const { return items_.bytes(); }
  void prefetch() const { items_.prefetch(); }
  bool is_small() const { return is_small_; }
  /// Whether Redis would have a listpack: it is small, and never had a long name or value.
  bool is_listpack() const { return is_small_ && !had_long_entry_; }

  std::optional<std::string_view> find(std::string_view name) const;  ///< the value
  Entry operator[](std::uint64_t rank) const { return *at(rank); }
  Cursor at(std::uint64_t rank) const { return {items_.at(rank), is_small_}; }  ///< up to size()
  /// About `count` entries from `cursor` on; all entries of a small dictionary. A scan from 0 to 0
  /// visits each entry that exists all the time.
  Page scan(std::uint64_t cursor, std::uint64_t count) const;

  // `name` and `value` must not point into this dictionary.
  bool set(std::string_view name, std::string_view value);  ///< true: the name is new
  bool add(std::string_view name, std::string_view value);  ///< the same, but keeps an old value
  bool erase(std::string_view name);                        ///< `name` may point into it
  void erase_at(std::uint64_t rank) { items_.erase(rank); }

  /// For a change that depends on the old value, with only one search.
  struct Place {
    std::uint64_t rank = 0;
    std::optional<std::string_view> value = {};  ///< nothing: the name is absent
  };
  Place place_of(std::string_view name) const;
  /// `place` is that of `name`, and the dictionary has not changed since.
  void set_at(const Place& place, std::string_view name, std::string_view value);

  void discard(Garbage& garbage) && { garbage.add(std::move(items_)); }
  /// The pieces: the form, the number of entries, and each name with its value.
  void save(PieceSink& sink) const;
  /// It may be empty. The caller checks the values. Errors: corrupt.
  static Result<Dictionary> load(PieceSource& source, std::uint16_t small_max);

 private:
  void order_by_checksum();

  Tree items_ = {};
  std::uint16_t small_max_;
  bool is_small_ = true;
  bool had_long_entry_ = false;
};

}  // namespace proa::kv
