#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "proa/base/result.hpp"

namespace proa::kv {

/// Written to snapshots: the numbers must not change.
enum class Type : std::uint8_t { string, list, set, sorted_set, hash, stream };

/// As TYPE replies it.
constexpr std::string_view name_of(Type type) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"string", "list", "set", "zset", "hash", "stream"});
  return kNames[std::to_underlying(type)];
}

// List, Set, SortedSet, Hash and Stream are the collections. Each lies inside the record of its
// key, so it is small, and has:
//
//     static constexpr Type kType;
//     T();  T(const T&);                    // a copy takes constant time and shares the nodes
//     bool empty() const;                   // its key is then deleted; never true for a Stream
//     std::uint64_t size() const;
//     std::uint64_t bytes() const;          // of memory beyond sizeof(T); takes constant time
//     void prefetch() const;                // see Tree::prefetch
//     std::string_view encoding() const;    // for OBJECT ENCODING
//     void discard(Garbage&) &&;            // gives all its trees away
//     void save(PieceSink&) const;
//     static Result<T> load(PieceSource&);  // checks all pieces; errors: corrupt
//
// The pieces go to snapshots and digests. They hold all that a later command can depend on, and
// nothing that depends on the shape of a tree.

class PieceSink {
 public:
  virtual ~PieceSink() = default;
  virtual void add(std::string_view piece) = 0;
  virtual void add_number(std::uint64_t number) = 0;
};

class PieceSource {
 public:
  virtual ~PieceSource() = default;
  virtual Result<std::string_view> next() = 0;  ///< valid until the next call
  virtual Result<std::uint64_t> next_number() = 0;
  /// Fails if the memory does not suffice for a collection that has grown to `bytes`.
  virtual Result<void> expect_room(std::uint64_t /*bytes*/) { return {}; }
};

}  // namespace proa::kv
