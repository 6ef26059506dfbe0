#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/data/dictionary.hpp"
#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {

/// Fields with values and deadlines. A field whose deadline has passed is absent for functions that
/// take `now`, and stays until erase_due. Threads: as Tree.
class Hash {
 public:
  static constexpr Type kType = Type::hash;
  static constexpr UnixTime kDeadlineMax = {(std::int64_t{1} << 46) - 1};  ///< as in Redis

  /// Valid until the hash changes.
  struct Field {
    std::string_view name = {};
    std::string_view value = {};
    UnixTime deadline = {};  ///< UnixTime{}: none

    bool has_deadline() const { return deadline != UnixTime{}; }
    bool has_expired(UnixTime now) const { return has_deadline() && deadline <= now; }
  };

  bool empty() const { return fields_.empty(); }
  std::uint64_t size() const { return fields_.size(); }  ///< with expired fields
  std::uint64_t bytes() const { return fields_.bytes() + deadlines_.bytes(); }
  void prefetch() const { fields_.prefetch(); }
  std::string_view encoding() const;
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<Hash> load(PieceSource& source);

  std::uint64_t size(UnixTime now) const { return size() - due(now); }
  std::optional<Field> find(std::string_view name, UnixTime now) const;
  const Dictionary& entries() const { return fields_; }  ///< with expired fields
  static Field field_of(const Dictionary::Entry& entry);
  /// `visit` gets each Field, and returns whether to go on.
  template <class Visit>
  void for_each(UnixTime now, Visit visit) const {
    for (auto entry = fields_.at(0); entry; entry.next()) {
      const Field field = field_of(*entry);
      if (!field.has_expired(now) && !visit(field)) return;
    }
  }

  // Names and values must not point into this hash. A deadline is at most kDeadlineMax.
  bool set(const Field& field, UnixTime now);                   ///< true: it was absent
  void set_deadline(std::string_view name, UnixTime deadline);  ///< the field exists
  bool erase(std::string_view name, UnixTime now);              ///< false: it was absent

  UnixTime first_deadline() const;       ///< UnixTime{}: no field has one
  bool has_expired(UnixTime now) const;  ///< all of its fields have
  bool has_deadline_between(UnixTime after, UnixTime until) const;  ///< `until` counts
  std::size_t erase_due(UnixTime now, std::size_t fields_max);      ///< returns how many
  void move_deadlines_back(std::int64_t milliseconds);              ///< see Store::restore_at

 private:
  std::uint64_t due(UnixTime now) const;
  void add_deadline(const Field& field);
  void erase_deadline(const Field& field);
  bool set_at(const Dictionary::Place& place, const Field& field, UnixTime now);

  Dictionary fields_{Dictionary::kSmallHashMax};  ///< a deadline follows its value; see hash.cpp
  Tree deadlines_ = {};  ///< a deadline, big endian, and then the name of its field
};

}  // namespace proa::kv
