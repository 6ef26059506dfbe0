#include "kv/users/categories.hpp"

#include <initializer_list>
#include <utility>

namespace proa::kv {
namespace {

consteval Categories category_bits(std::initializer_list<std::string_view> names) {
  Categories all = 0;
  for (const std::string_view name : names)
    all |= category_named(name);
  return all;
}

constexpr auto kCategoriesByGroup = std::to_array<std::pair<Group, Categories>>(
    {{Group::generic, category_bits({"keyspace"})},
     {Group::string, category_bits({"string"})},
     {Group::list, category_bits({"list"})},
     {Group::set, category_bits({"set"})},
     {Group::sorted_set, category_bits({"sortedset"})},
     {Group::hash, category_bits({"hash"})},
     {Group::stream, category_bits({"stream"})},
     {Group::bitmap, category_bits({"bitmap"})},
     {Group::hyperloglog, category_bits({"hyperloglog"})},
     {Group::geo, category_bits({"geo"})},
     {Group::transactions, category_bits({"transaction"})},
     {Group::connection, category_bits({"connection"})},
     {Group::scripting, category_bits({"scripting"})}});

constexpr auto kCategoriesByFlag =
    std::to_array<std::pair<Flags, Categories>>({{kReadOnly, category_bits({"read"})},
                                                 {kWrite, category_bits({"write"})},
                                                 {kPubSub, category_bits({"pubsub"})},
                                                 {kAdmin, category_bits({"admin", "dangerous"})},
                                                 {kDangerous, category_bits({"dangerous"})},
                                                 {kBlocking, category_bits({"blocking"})}});

/// The categories that do not follow from the row.
constexpr auto kCategoriesByName = std::to_array<std::pair<std::string_view, Categories>>(
    {{"asking", category_bits({"fast", "connection"})},
     {"cluster|countkeysinslot", category_bits({"slow"})},
     {"cluster|getkeysinslot", category_bits({"slow"})},
     {"lastsave", category_bits({"admin", "fast", "dangerous"})},
     {"readonly", category_bits({"fast", "connection"})},
     {"readwrite", category_bits({"fast", "connection"})},
     {"role", category_bits({"admin", "fast", "dangerous"})},
     {"sort", category_bits({"write", "set", "sortedset", "list", "slow", "dangerous"})},
     {"sort_ro", category_bits({"read", "set", "sortedset", "list", "slow", "dangerous"})},
     {"wait", category_bits({"slow", "blocking", "connection"})},
     {"waitaof", category_bits({"slow", "blocking", "connection"})}});

}  // namespace

Categories categories_of(const Command& row) {
  const bool is_container = row.run == nullptr && row.flags == 0 && !row.name.contains('|');
  if (is_container) return category_bits({"slow"});
  for (const auto& [name, categories] : kCategoriesByName)
    if (name == row.name) return categories;
  Categories all = row.has(kFast) ? category_bits({"fast"}) : category_bits({"slow"});
  for (const auto& [group, categories] : kCategoriesByGroup)
    if (group == row.group) all |= categories;
  // The commands of a script are checked one by one.
  const Flags flags = runs_a_script(row) ? row.flags & ~kReadOnly : row.flags;
  for (const auto& [flag, categories] : kCategoriesByFlag)
    if ((flags & flag) != 0) all |= categories;
  if (row.group != Group::server) return all;
  if (row.has(kWrite | kReadOnly) && row.keys.first == 0) all |= category_bits({"keyspace"});
  if (row.name.starts_with("command")) all |= category_bits({"connection"});
  return all;
}

}  // namespace proa::kv
