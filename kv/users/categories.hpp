#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "kv/commands/command.hpp"

namespace proa::kv {

/// The categories of access, in Redis's order.
inline constexpr auto kCategoryNames = std::to_array<std::string_view>(
    {"keyspace",  "read",       "write",       "set",      "sortedset",   "list",
     "hash",      "string",     "array",       "bitmap",   "hyperloglog", "geo",
     "stream",    "pubsub",     "admin",       "fast",     "slow",        "blocking",
     "dangerous", "connection", "transaction", "scripting"});

/// A bit for each of kCategoryNames.
using Categories = std::uint32_t;

/// `name` is in lower case. 0: there is no such category.
constexpr Categories category_named(std::string_view name) {
  Categories bit = 1;
  for (const std::string_view known : kCategoryNames) {
    if (known == name) return bit;
    bit <<= 1U;
  }
  return 0;
}

Categories categories_of(const Command& row);

/// EVAL, FCALL and their relatives.
inline bool runs_a_script(const Command& row) { return row.has(kScript) && row.keys.count_at > 0; }

}  // namespace proa::kv
