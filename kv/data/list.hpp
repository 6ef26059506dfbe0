#pragma once

#include <cstdint>
#include <string_view>

#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {

class List {
 public:
  static constexpr Type kType = Type::list;

  bool empty() const;
  std::uint64_t size() const;
  std::uint64_t bytes() const;
  std::string_view encoding() const;
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<List> load(PieceSource& source);

 private:
  Tree items_ = {};
};

}  // namespace proa::kv
