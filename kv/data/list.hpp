#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"

namespace proa::kv {

/// Each element is an item of the tree.
class List : public Tree {
 public:
  static constexpr Type kType = Type::list;

  std::string_view encoding() const;
  void discard(Garbage& garbage) && { garbage.add(std::move(*this)); }
  /// The pieces: the number of elements, and each element.
  void save(PieceSink& sink) const;
  static Result<List> load(PieceSource& source);
};

}  // namespace proa::kv
