#pragma once

#include <cstdint>
#include <string_view>

#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {

class Hash {
 public:
  static constexpr Type kType = Type::hash;

  bool empty() const;
  std::uint64_t size() const;
  std::uint64_t bytes() const;
  std::string_view encoding() const;
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<Hash> load(PieceSource& source);

  // A field whose deadline has passed is absent for all commands, and stays until erase_due.
  UnixTime first_deadline() const;  ///< UnixTime{}: no field has one
  bool has_expired(UnixTime now) const;  ///< all of its fields have
  bool has_deadline_between(UnixTime after, UnixTime until) const;  ///< `until` counts
  std::size_t erase_due(UnixTime now, std::size_t fields_max);      ///< returns how many
  void move_deadlines_back(std::int64_t milliseconds);              ///< see Store::restore_at

 private:
  Tree items_ = {};
};

}  // namespace proa::kv
