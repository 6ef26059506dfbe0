#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "kv/data/shared.hpp"

namespace proa::kv {

struct TreeNode;
class Garbage;

/// A sequence of byte strings, the items: a B+ tree with packed leaves and counts in its nodes. A
/// short sequence is one leaf. A copy shares all nodes, and a change copies the shared ones on its
/// path. No result but bytes() depends on the shape. Threads: as Shared.
class Tree {
 public:
  /// A place in the tree, or its end. Valid until the tree changes, as are the items.
  class Cursor {
   public:
    explicit operator bool() const;  ///< false at the end, and before the first item
    std::string_view operator*() const;
    std::uint64_t rank() const;  ///< size() at the end
    void next();
    void previous();  ///< also from the end
  };

  Tree() = default;

  bool empty() const { return !root_; }
  std::uint64_t size() const;
  std::uint64_t bytes() const;  ///< of memory; quick

  std::string_view operator[](std::uint64_t rank) const;
  Cursor at(std::uint64_t rank) const;  ///< up to size()
  /// The first item that is not less than `key`, byte by byte. The items must be in that order.
  Cursor lower_bound(std::string_view key) const;

  // `item` must not point into this tree.
  void insert(std::uint64_t rank, std::string_view item);
  void push_back(std::string_view item);  ///< repeated calls fill the leaves
  void replace(std::uint64_t rank, std::string_view item);
  void erase(std::uint64_t rank);
  /// Takes logarithmic time: `garbage` gets the nodes that go as a whole.
  void erase(std::uint64_t first, std::uint64_t count, Garbage& garbage);

 private:
  Shared<TreeNode> root_ = {};
};

/// Frees trees in small steps, so that a large one causes no pause. Threads: one at a time.
class Garbage {
 public:
  void add(Tree tree);  ///< frees a short one at once
  bool empty() const;
  void free(std::size_t nodes);
};

}  // namespace proa::kv
