#pragma once

#include <boost/container/static_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

#include "kv/data/tree.hpp"
#include "proa/base/detail/byte_order.hpp"

// The nodes of a Tree. Each is one allocation, and none is empty. After the TreeNode comes:
//
//     packed leaf   the end of each item in 2 bytes, counted from the first item; the items
//     large leaf    the length of its only item in 8 bytes; the item
//     inner node    the memory of its whole subtree in 8 bytes; a Child for each child

namespace proa::kv::tree_node {

using Node = Shared<TreeNode>;

inline constexpr std::size_t kLeafBytesMax = 2048;
inline constexpr std::size_t kItemsMax = UINT8_MAX;
inline constexpr std::size_t kChildrenMax = 31;  ///< they fill 1 KiB
inline constexpr std::size_t kEndBytes = sizeof(std::uint16_t);
inline constexpr std::size_t kLongHeadBytes = sizeof(TreeNode) + sizeof(std::uint64_t);

struct Child {
  /// In a node the items of this child and the earlier ones. In Children only its own.
  std::uint64_t items = 0;
  std::uint64_t prefix = 0;  ///< of its first item
  std::uint64_t bytes = 0;
  Node node = {};
};
/// The children of a node while their number changes.
using Children = boost::container::static_vector<Child, kChildrenMax + 1>;

struct NewItem {
  std::string_view head = {};
  std::string_view tail = {};

  std::size_t size() const { return head.size() + tail.size(); }
  bool is_large() const { return sizeof(TreeNode) + kEndBytes + size() > kLeafBytesMax; }
};

template <class T>
T* part_at(const TreeNode& node, std::size_t offset) {
  return reinterpret_cast<T*>(reinterpret_cast<char*>(const_cast<TreeNode*>(&node)) + offset);
}
inline std::uint64_t& length_in(const TreeNode& node) {
  return *part_at<std::uint64_t>(node, sizeof(TreeNode));
}
inline std::uint16_t* ends_of(const TreeNode& leaf) {
  return part_at<std::uint16_t>(leaf, sizeof(TreeNode));
}
inline char* items_of(const TreeNode& leaf) {
  return part_at<char>(leaf, sizeof(TreeNode) + leaf.count * kEndBytes);
}
inline std::size_t start_of(const TreeNode& leaf, std::size_t index) {
  return index == 0 ? 0 : ends_of(leaf)[index - 1];
}
inline std::span<Child> children_of(const TreeNode& inner) {
  return {part_at<Child>(inner, kLongHeadBytes), inner.count};
}
inline std::uint64_t items_before(const TreeNode& inner, std::size_t child) {
  return child == 0 ? 0 : children_of(inner)[child - 1].items;
}

inline bool is_inner(const TreeNode& node) { return node.kind == TreeNode::Kind::inner; }
inline bool is_large(const TreeNode& node) { return node.kind == TreeNode::Kind::large; }
inline std::uint64_t size_of(const TreeNode& node) {
  return is_inner(node) ? children_of(node).back().items : node.count;
}
inline std::string_view item_of(const TreeNode& leaf, std::size_t index) {
  if (is_large(leaf)) return {part_at<char>(leaf, kLongHeadBytes), length_in(leaf)};
  const std::size_t start = start_of(leaf, index);
  return {items_of(leaf) + start, ends_of(leaf)[index] - start};
}
/// The first eight bytes, with zeros for missing ones. A lower prefix means a lower item.
inline std::uint64_t prefix_of(std::string_view item) {
  if (item.size() >= 8) return from_big_endian<std::uint64_t>(view_of(item).data());
  return item.empty() ? 0 : from_big_endian(view_of(item)) << (8 * (8 - item.size()));
}
std::uint64_t bytes_in(const TreeNode& node);  ///< with its subtree

Node leaf_with(const NewItem& item);
Node leaf_from(const TreeNode& leaf, std::size_t first, std::size_t end);  ///< of a packed one
/// Whether the leaf can take the item instead of `removed` items at `index`.
bool has_room(const TreeNode& leaf, std::size_t index, std::size_t removed, const NewItem& item);
/// Inserts or replaces one item, or with nullptr removes some. Copies a shared leaf.
void splice(Node& leaf, std::size_t index, std::size_t removed, const NewItem* item);

Child as_child(Node node);
Node inner_with(std::span<Child> children);  ///< takes their nodes
Children take_children(Node inner);
void unshare(Node& inner);
/// Updates the entry of a child that has changed.
void refresh(TreeNode& inner, std::size_t child);

bool is_sparse(const TreeNode& node);
// Of neighbours.
bool fit_together(const TreeNode& left, const TreeNode& right);
Node joined(Node left, Node right);

}  // namespace proa::kv::tree_node
