#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "kv/data/set.hpp"
#include "proa/base/fn.hpp"

namespace proa::kv {

using Sets = std::vector<const Set*>;  ///< at least one

/// Visits the members that all sets have, until `visit` returns false. Returns the number of calls.
std::uint64_t visit_common_members(Sets sets, Fn<bool(std::string_view)> visit);

Set intersection_of(const Sets& sets);
Set union_of(const Sets& sets);
Set difference_of(const Sets& sets);  ///< the first without the others

}  // namespace proa::kv
