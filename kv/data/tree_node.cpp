#include "kv/data/tree_node.hpp"

#include <algorithm>
#include <bit>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <new>
#include <utility>

namespace proa::kv {

void TreeNode::drop_owner(const TreeNode* node) {
  if (!node->has_one_owner() && node->owners.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  if (tree_node::is_inner(*node)) std::ranges::destroy(tree_node::children_of(*node));
  ::operator delete(const_cast<TreeNode*>(node));
}

namespace tree_node {
namespace {

/// What jemalloc gives for so many bytes: it has four sizes between two powers of two.
std::size_t size_class(std::size_t bytes) {
  const std::size_t step = std::max<std::size_t>(16, std::bit_ceil(bytes) / 8);
  return (bytes + step - 1) & ~(step - 1);
}

Node allocate(TreeNode::Kind kind, std::size_t count, std::size_t bytes) {
  const std::size_t capacity = kind == TreeNode::Kind::large ? 0 : size_class(bytes);
  return Node{::new (::operator new(std::max(bytes, capacity)))
                  TreeNode{.kind = kind,
                           .count = static_cast<std::uint8_t>(count),
                           .capacity = static_cast<std::uint16_t>(capacity)}};
}

std::size_t packed_bytes(std::size_t count, std::size_t item_bytes) {
  return sizeof(TreeNode) + count * kEndBytes + item_bytes;
}

/// Of a packed leaf without `removed` items at `index`, and with `item`.
std::size_t bytes_after(const TreeNode& leaf, std::size_t index, std::size_t removed,
                        const NewItem* item) {
  const std::size_t gone = start_of(leaf, index + removed) - start_of(leaf, index);
  const std::size_t kept = packed_bytes(leaf.count - removed, start_of(leaf, leaf.count) - gone);
  return item == nullptr ? kept : kept + kEndBytes + item->size();
}

void write_item(const NewItem& item, char* to) {
  std::ranges::copy(item.tail, std::ranges::copy(item.head, to).out);
}

/// Items of a packed leaf.
struct Run {
  const TreeNode& leaf;
  std::size_t first = 0;
  std::size_t end = 0;

  std::size_t bytes() const { return start_of(leaf, end) - start_of(leaf, first); }
};

Node leaf_of(std::initializer_list<Run> runs) {
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const Run& run : runs) {
    count += run.end - run.first;
    bytes += run.bytes();
  }
  Node leaf = allocate(TreeNode::Kind::packed, count, packed_bytes(count, bytes));
  std::uint16_t* next_end = ends_of(*leaf);
  std::size_t filled = 0;
  for (const Run& run : runs) {
    const std::size_t start = start_of(run.leaf, run.first);
    std::memcpy(items_of(*leaf) + filled, items_of(run.leaf) + start, run.bytes());
    for (std::size_t i = run.first; i < run.end; ++i)
      *next_end++ = static_cast<std::uint16_t>(ends_of(run.leaf)[i] - start + filled);
    filled += run.bytes();
  }
  return leaf;
}

/// `to` may be `from`.
void splice_into(TreeNode& to, const TreeNode& from, std::size_t index, std::size_t removed,
                 const NewItem* item) {
  const std::size_t added = item == nullptr ? 0 : 1;
  const std::size_t later = from.count - index - removed;
  const std::size_t start = start_of(from, index);
  const std::size_t old_end = start_of(from, index + removed);
  const std::size_t new_end = item == nullptr ? start : start + item->size();
  const char* const later_items = items_of(from) + old_end;
  const std::size_t later_bytes = start_of(from, from.count) - old_end;

  to.count = static_cast<std::uint8_t>(index + added + later);
  std::uint16_t* const later_ends = ends_of(to) + index + added;
  // The later ends and the earlier items lie side by side. In place, the part that is ahead in the
  // direction of the move goes first.
  if (added > removed) std::memmove(items_of(to) + new_end, later_items, later_bytes);
  if (&to != &from || added != removed)
    std::memmove(later_ends, ends_of(from) + index + removed, later * kEndBytes + start);
  if (added <= removed) std::memmove(items_of(to) + new_end, later_items, later_bytes);

  if (const auto shift = static_cast<std::uint16_t>(new_end - old_end); shift != 0) {
    for (std::uint16_t& end : std::span{later_ends, later})
      end = static_cast<std::uint16_t>(end + shift);
  }
  if (item == nullptr) return;
  ends_of(to)[index] = static_cast<std::uint16_t>(new_end);
  write_item(*item, items_of(to) + start);
}

std::uint64_t first_prefix(const TreeNode& node) {
  return is_inner(node) ? children_of(node).front().prefix : prefix_of(item_of(node, 0));
}

}  // namespace

std::uint64_t bytes_in(const TreeNode& node) {
  if (is_large(node)) return size_class(kLongHeadBytes + length_in(node));
  return is_inner(node) ? length_in(node) : node.capacity;
}

Node leaf_with(const NewItem& item) {
  if (item.is_large()) {
    Node leaf = allocate(TreeNode::Kind::large, 1, kLongHeadBytes + item.size());
    length_in(*leaf) = item.size();
    write_item(item, part_at<char>(*leaf, kLongHeadBytes));
    return leaf;
  }
  Node leaf = allocate(TreeNode::Kind::packed, 1, packed_bytes(1, item.size()));
  *ends_of(*leaf) = static_cast<std::uint16_t>(item.size());
  write_item(item, items_of(*leaf));
  return leaf;
}

Node leaf_from(const TreeNode& leaf, std::size_t first, std::size_t end) {
  return leaf_of({{leaf, first, end}});
}

bool has_room(const TreeNode& leaf, std::size_t index, std::size_t removed, const NewItem& item) {
  return !is_large(leaf) && leaf.count - removed < kItemsMax &&
         bytes_after(leaf, index, removed, &item) <= kLeafBytesMax;
}

void splice(Node& leaf, std::size_t index, std::size_t removed, const NewItem* item) {
  const std::size_t bytes = bytes_after(*leaf, index, removed, item);
  // It shrinks late, so that a push and a pop in turns do not allocate.
  const bool is_too_wide = bytes + bytes / 2 + 64 < leaf->capacity;
  if (leaf.is_alone() && bytes <= leaf->capacity && !is_too_wide)
    return splice_into(*leaf, *leaf, index, removed, item);
  Node copy = allocate(TreeNode::Kind::packed, 0, bytes);
  std::copy_n(ends_of(*leaf), index, ends_of(*copy));
  splice_into(*copy, *leaf, index, removed, item);
  leaf = std::move(copy);
}

Child as_child(Node node) {
  return {size_of(*node), first_prefix(*node), bytes_in(*node), std::move(node)};
}

Node inner_with(std::span<Child> children) {
  Node inner =
      allocate(TreeNode::Kind::inner, children.size(), kLongHeadBytes + children.size_bytes());
  Child* next = children_of(*inner).data();
  std::uint64_t items = 0;
  std::uint64_t bytes = inner->capacity;
  for (Child& child : children) {
    items += child.items;
    bytes += child.bytes;
    std::construct_at(next++, std::move(child))->items = items;
  }
  length_in(*inner) = bytes;
  return inner;
}

Children take_children(Node inner) {
  Children children;
  const bool is_alone = inner.is_alone();
  std::uint64_t before = 0;
  for (Child& child : children_of(*inner)) {
    children.push_back({child.items - before, child.prefix, child.bytes,
                        is_alone ? std::move(child.node) : Node{child.node}});
    before = child.items;
  }
  return children;
}

void unshare(Node& inner) {
  if (inner.is_alone()) return;
  Children children = take_children(std::move(inner));
  inner = inner_with(children);
}

void refresh(TreeNode& inner, std::size_t child) {
  Child& entry = children_of(inner)[child];
  const std::uint64_t bytes = bytes_in(*entry.node);
  length_in(inner) += bytes - std::exchange(entry.bytes, bytes);
  entry.prefix = first_prefix(*entry.node);
  const std::uint64_t more = items_before(inner, child) + size_of(*entry.node) - entry.items;
  if (more == 0) return;
  for (Child& later : children_of(inner).subspan(child))
    later.items += more;  // wraps around for fewer
}

bool is_sparse(const TreeNode& node) {
  if (is_inner(node)) return node.count <= kChildrenMax / 4;
  return !is_large(node) && node.count <= kItemsMax / 4 &&
         start_of(node, node.count) <= kLeafBytesMax / 4;
}

bool fit_together(const TreeNode& left, const TreeNode& right) {
  const std::size_t count = std::size_t{left.count} + right.count;
  if (is_inner(left)) return count <= kChildrenMax;
  if (is_large(left) || is_large(right) || count > kItemsMax) return false;
  return packed_bytes(count, start_of(left, left.count) + start_of(right, right.count)) <=
         kLeafBytesMax;
}

Node joined(Node left, Node right) {
  if (!is_inner(*left)) return leaf_of({{*left, 0, left->count}, {*right, 0, right->count}});
  Children children = take_children(std::move(left));
  Children more = take_children(std::move(right));
  std::ranges::move(more, std::back_inserter(children));
  return inner_with(children);
}

}  // namespace tree_node
}  // namespace proa::kv
