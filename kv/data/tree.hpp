#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "kv/data/shared.hpp"

namespace proa::kv {

class Garbage;

/// The first bytes of each node of a Tree; tree_node.hpp describes the others.
struct TreeNode {
  enum class Kind : std::uint8_t { packed, large, inner };

  mutable std::atomic<std::uint32_t> owners = 1;
  Kind kind = Kind::packed;
  std::uint8_t count = 0;      ///< of items or children
  std::uint16_t capacity = 0;  ///< bytes of the allocation, unless it is large

  void add_owner() const { owners.fetch_add(1, std::memory_order_relaxed); }
  bool has_one_owner() const { return owners.load(std::memory_order_acquire) == 1; }
  static void drop_owner(const TreeNode* node);
};

/// A sequence of byte strings, the items: a B+ tree with packed leaves and counts in its nodes. A
/// short sequence is one leaf. A copy shares all nodes, and a change copies the shared ones on its
/// path. No result but bytes() depends on the shape. Threads: as Shared.
class Tree {
 public:
  /// A place in the tree, or its end. Valid until the tree changes, as are the items.
  class Cursor {
   public:
    /// False at the end, and before the first item.
    explicit operator bool() const { return index_ < count_; }
    std::string_view operator*() const { return item_; }
    std::uint64_t rank() const { return rank_; }  ///< size() at the end
    void next() {
      ++rank_;
      if (++index_ >= count_) return seek(rank_);
      item_ = {item_.data() + item_.size(), std::size_t{ends_[index_]} - ends_[index_ - 1]};
    }
    void previous();  ///< also from the end

   private:
    friend class Tree;
    void seek(std::uint64_t rank);
    void enter(const TreeNode& leaf, std::size_t index);

    const TreeNode* root_ = nullptr;
    const std::uint16_t* ends_ = nullptr;  ///< of the items of the leaf
    std::string_view item_ = {};
    std::uint64_t rank_ = 0;
    std::size_t index_ = 0;  ///< in the leaf
    std::size_t count_ = 0;
  };

  Tree() = default;

  bool empty() const { return !root_; }
  std::uint64_t size() const;
  std::uint64_t bytes() const;  ///< of memory; quick
  void prefetch() const;        ///< the start of its root; does not wait for the memory

  std::string_view operator[](std::uint64_t rank) const;
  Cursor at(std::uint64_t rank) const;  ///< up to size()
  /// The first item that is not less than `key`, byte by byte. The items must be in that order.
  Cursor lower_bound(std::string_view key) const;

  // The new item is `item` followed by `tail`, so a long value needs no copy to get a head.
  // Neither may point into this tree.
  void insert(std::uint64_t rank, std::string_view item, std::string_view tail = {});
  /// Repeated calls fill the leaves, as do insertions at rank 0.
  void push_back(std::string_view item, std::string_view tail = {}) { insert(size(), item, tail); }
  void replace(std::uint64_t rank, std::string_view item, std::string_view tail = {});
  void erase(std::uint64_t rank);
  /// Takes logarithmic time: `garbage` gets the nodes that go as a whole.
  void erase(std::uint64_t first, std::uint64_t count, Garbage& garbage);

 private:
  friend class Garbage;

  Shared<TreeNode> root_ = {};
};

/// Frees trees in small steps, so that a large one causes no pause. Threads: one at a time.
class Garbage {
 public:
  void add(Tree tree) { add(std::move(tree.root_)); }  ///< frees a short one at once
  void add(Shared<TreeNode> node);
  bool empty() const { return nodes_.empty(); }
  void free(std::size_t nodes);

 private:
  std::vector<Shared<TreeNode>> nodes_ = {};  ///< inner ones
};

}  // namespace proa::kv
