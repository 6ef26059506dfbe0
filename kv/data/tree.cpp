#include "kv/data/tree.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <ranges>
#include <utility>

#include "kv/data/tree_node.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv {
namespace tree_node {
namespace {

/// The child with this rank; the last one for the end.
std::size_t child_at(const TreeNode& inner, std::uint64_t rank) {
  const std::span<const Child> children = children_of(inner).first(inner.count - 1U);
  if (children.empty() || rank < children.front().items) return 0;
  if (rank >= children.back().items) return children.size();
  return static_cast<std::size_t>(std::ranges::upper_bound(children, rank, {}, &Child::items) -
                                  children.begin());
}

std::string_view first_item(const TreeNode* node) {
  while (is_inner(*node))
    node = children_of(*node).front().node.get();
  return item_of(*node, 0);
}

/// The last child whose first item is less than the key, or else the first child.
std::size_t child_before(const TreeNode& inner, std::string_view key, std::uint64_t prefix) {
  const std::span<const Child> later = children_of(inner).subspan(1);
  const auto is_less = [&](const Child& child) {
    return child.prefix != prefix ? child.prefix < prefix : first_item(child.node.get()) < key;
  };
  return static_cast<std::size_t>(std::ranges::partition_point(later, is_less) - later.begin());
}

std::size_t items_less(const TreeNode& leaf, std::string_view key, std::uint64_t prefix) {
  const auto indexes = std::views::iota(0U, unsigned{leaf.count});
  const auto is_less = [&](unsigned index) {
    const std::string_view item = item_of(leaf, index);
    const std::uint64_t item_prefix = prefix_of(item);
    return item_prefix != prefix ? item_prefix < prefix : item < key;
  };
  return static_cast<std::size_t>(std::ranges::partition_point(indexes, is_less) - indexes.begin());
}

/// A binary search would wait for one cache line after the other.
void prefetch(const Node& node, std::size_t bytes) {
  const auto start = reinterpret_cast<std::uintptr_t>(node.get());
  for (std::size_t offset = 0; offset < bytes; offset += 64) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the address may lie behind the node
    __builtin_prefetch(reinterpret_cast<const void*>(start + offset));
  }
}

void prefetch(const Child& child) {
  prefetch(child.node, child.bytes <= kLeafBytesMax ? child.bytes : kLeafBytesMax / 2);
}

/// The first of two children that should become one, because `child` is sparse.
std::optional<std::size_t> pair_to_join(std::span<const Child> children, std::size_t child) {
  if (child >= children.size() || !is_sparse(*children[child].node)) return std::nullopt;
  const TreeNode& sparse = *children[child].node;
  if (child > 0 && fit_together(*children[child - 1].node, sparse)) return child - 1;
  if (child + 1 < children.size() && fit_together(sparse, *children[child + 1].node)) return child;
  return std::nullopt;
}

/// Joins `child` and the next one with neighbours, if they are sparse.
void join_sparse(Children& children, std::size_t child) {
  for (const std::size_t changed : {child + 1, child}) {
    const auto left = pair_to_join(children, changed);
    if (!left) continue;
    const auto right = children.begin() + static_cast<std::ptrdiff_t>(*left + 1);
    children[*left] = as_child(joined(std::move(children[*left].node), std::move(right->node)));
    children.erase(right);
  }
}

/// An attempt to insert or replace an item. If its leaf has no room, an insertion may only split
/// that leaf, and a replacement changes no item.
struct Put {
  NewItem item = {};
  std::size_t removed = 0;  ///< 0 or 1
  bool is_at_an_end = false;
  bool is_done = false;

  // These return the node that must follow `node` in its parent, if there is a new one.
  Node into(Node& node, std::uint64_t rank);
  Node into_leaf(Node& leaf, std::size_t index);
  Node add_child(Node& inner, std::size_t after, Node added) const;
};

Node Put::into(Node& node, std::uint64_t rank) {
  if (!is_inner(*node)) return into_leaf(node, rank);
  unshare(node);
  const std::size_t child = child_at(*node, rank);
  Node added = into(children_of(*node)[child].node, rank - items_before(*node, child));
  refresh(*node, child);
  return added ? add_child(node, child, std::move(added)) : Node{};
}

Node Put::into_leaf(Node& leaf, std::size_t index) {
  if (has_room(*leaf, index, removed, item)) {
    splice(leaf, index, removed, &item);
    is_done = true;
    return {};
  }
  if (removed > 0) return {};
  const std::size_t count = leaf->count;
  const bool is_beside = index == 0 || index == count;
  if (is_beside && (is_at_an_end || item.is_large() || count == 1)) {
    is_done = true;
    return index == 0 ? std::exchange(leaf, leaf_with(item)) : leaf_with(item);
  }
  const std::size_t cut = item.is_large() ? index : count / 2;
  Node right = leaf_from(*leaf, cut, count);
  leaf = leaf_from(*leaf, 0, cut);
  return right;
}

Node Put::add_child(Node& inner, std::size_t after, Node added) const {
  Children children = take_children(std::move(inner));
  children.insert(children.begin() + static_cast<std::ptrdiff_t>(after + 1),
                  as_child(std::move(added)));
  if (is_done) join_sparse(children, after);  // earlier, it could undo the split
  const std::span<Child> all = children;
  const std::size_t kept = all.size() <= kChildrenMax ? all.size() : all.size() / 2;
  inner = inner_with(all.first(kept));
  return kept == all.size() ? Node{} : inner_with(all.subspan(kept));
}

void erase_from(Node& node, std::uint64_t first, std::uint64_t end, Garbage* garbage);

void erase_from_children(Node& inner, std::uint64_t first, std::uint64_t end, Garbage* garbage) {
  const std::size_t first_changed = child_at(*inner, first);
  Children kept;
  std::uint64_t start = 0;
  for (Child& child : take_children(std::move(inner))) {
    const std::uint64_t stop = start + child.items;
    if (start < end && first < stop) {
      erase_from(child.node, std::max(first, start) - start, std::min(end, stop) - start, garbage);
      if (child.node) kept.push_back(as_child(std::move(child.node)));
    } else {
      kept.push_back(std::move(child));
    }
    start = stop;
  }
  join_sparse(kept, first_changed);
  inner = inner_with(kept);
}

/// Resets `node` if no item is left. Without `garbage` it frees the nodes at once.
void erase_from(Node& node, std::uint64_t first, std::uint64_t end, Garbage* garbage) {
  if (end - first == size_of(*node)) {
    Node gone = std::exchange(node, {});
    if (garbage != nullptr) garbage->add(std::move(gone));
    return;
  }
  if (!is_inner(*node)) return splice(node, first, end - first, nullptr);

  const std::size_t child = child_at(*node, first);
  const std::uint64_t start = items_before(*node, child);
  const std::uint64_t stop = children_of(*node)[child].items;
  if (end > stop || end - first == stop - start)
    return erase_from_children(node, first, end, garbage);

  unshare(node);
  erase_from(children_of(*node)[child].node, first - start, end - start, garbage);
  refresh(*node, child);
  if (!pair_to_join(children_of(*node), child)) return;
  Children children = take_children(std::move(node));
  join_sparse(children, child);
  node = inner_with(children);
}

void erase_range(Node& root, std::uint64_t first, std::uint64_t end, Garbage* garbage) {
  erase_from(root, first, end, garbage);
  while (root && is_inner(*root) && root->count == 1)
    root = children_of(*root).front().node;
}

}  // namespace
}  // namespace tree_node

void Tree::Cursor::previous() {
  if (index_ == 0) return seek(rank_ - 1);
  --rank_;
  --index_;
  const std::size_t size = std::size_t{ends_[index_]} - (index_ == 0 ? 0U : ends_[index_ - 1]);
  item_ = {item_.data() - size, size};
}

void Tree::Cursor::seek(std::uint64_t rank) {
  rank_ = rank;
  index_ = count_ = 0;
  item_ = {};
  const TreeNode* node = root_;
  if (node == nullptr || rank >= tree_node::size_of(*node)) return;
  while (tree_node::is_inner(*node)) {
    const std::size_t child = tree_node::child_at(*node, rank);
    rank -= tree_node::items_before(*node, child);
    node = tree_node::children_of(*node)[child].node.get();
  }
  enter(*node, rank);
}

void Tree::Cursor::enter(const TreeNode& leaf, std::size_t index) {
  ends_ = tree_node::ends_of(leaf);
  item_ = tree_node::item_of(leaf, index);
  index_ = index;
  count_ = leaf.count;
}

std::uint64_t Tree::size() const { return root_ ? tree_node::size_of(*root_) : 0; }

void Tree::prefetch() const {
  constexpr std::size_t kUsualLeafBytes = 256;
  if (root_) tree_node::prefetch(root_, kUsualLeafBytes);
}

std::uint64_t Tree::bytes() const { return root_ ? tree_node::bytes_in(*root_) : 0; }

std::string_view Tree::operator[](std::uint64_t rank) const {
  PROA_ASSERT(rank < size());
  return *at(rank);
}

Tree::Cursor Tree::at(std::uint64_t rank) const {
  Cursor cursor;
  cursor.root_ = root_.get();
  cursor.seek(rank);
  return cursor;
}

Tree::Cursor Tree::lower_bound(std::string_view key) const {
  Cursor cursor;
  cursor.root_ = root_.get();
  if (empty()) return cursor;
  const std::uint64_t prefix = tree_node::prefix_of(key);
  const TreeNode* node = root_.get();
  while (tree_node::is_inner(*node)) {
    const std::size_t index = tree_node::child_before(*node, key, prefix);
    const tree_node::Child& child = tree_node::children_of(*node)[index];
    tree_node::prefetch(child);
    cursor.rank_ += tree_node::items_before(*node, index);
    node = child.node.get();
  }
  const std::size_t index = tree_node::items_less(*node, key, prefix);
  cursor.rank_ += index;
  index < node->count ? cursor.enter(*node, index) : cursor.seek(cursor.rank_);
  return cursor;
}

void Tree::insert(std::uint64_t rank, std::string_view item, std::string_view tail) {
  const std::uint64_t end = size();
  PROA_ASSERT(rank <= end);
  tree_node::Put put{.item = {item, tail}, .is_at_an_end = rank == 0 || rank == end};
  if (empty()) {
    root_ = tree_node::leaf_with(put.item);
    return;
  }
  while (!put.is_done) {
    tree_node::Node added = put.into(root_, rank);
    if (!added) continue;
    std::array halves = {tree_node::as_child(std::move(root_)),
                         tree_node::as_child(std::move(added))};
    root_ = tree_node::inner_with(halves);
  }
}

void Tree::replace(std::uint64_t rank, std::string_view item, std::string_view tail) {
  PROA_ASSERT(rank < size());
  tree_node::Put put{.item = {item, tail}, .removed = 1};
  put.into(root_, rank);
  if (put.is_done) return;
  erase(rank);
  insert(rank, item, tail);
}

void Tree::erase(std::uint64_t rank) {
  PROA_ASSERT(rank < size());
  tree_node::erase_range(root_, rank, rank + 1, nullptr);
}

void Tree::erase(std::uint64_t first, std::uint64_t count, Garbage& garbage) {
  PROA_ASSERT(first <= size() && count <= size() - first);
  if (count > 0) tree_node::erase_range(root_, first, first + count, &garbage);
}

void Garbage::add(Shared<TreeNode> node) {
  if (node && tree_node::is_inner(*node)) nodes_.push_back(std::move(node));
}

void Garbage::free(std::size_t nodes) {
  for (std::size_t freed = 0; freed < nodes && !nodes_.empty(); ++freed) {
    const Shared<TreeNode> inner = std::move(nodes_.back());
    nodes_.pop_back();
    if (!inner.is_alone()) continue;
    for (tree_node::Child& child : tree_node::children_of(*inner)) {
      if (!tree_node::is_inner(*child.node)) ++freed;
      add(std::move(child.node));
    }
  }
}

}  // namespace proa::kv
