#pragma once

#include <variant>

#include "kv/data/hash.hpp"
#include "kv/data/list.hpp"
#include "kv/data/set.hpp"
#include "kv/data/sorted_set.hpp"
#include "kv/data/stream.hpp"
#include "proa/base/bytes.hpp"

namespace proa::kv {

/// The value of a key, outside the table. The position of an alternative is its Type.
using Value = std::variant<SharedBytes, List, Set, SortedSet, Hash, Stream>;

}  // namespace proa::kv
