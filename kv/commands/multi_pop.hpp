#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/commands/call.hpp"

namespace proa::kv {

/// The arguments of LMPOP, ZMPOP and their blocking forms.
struct MultiPop {
  Args keys = {};
  bool from_front = false;
  std::uint64_t count = 1;
};

/// Reads `numkeys key... front|back [COUNT count]` from the argument `at` on. Redis reads a timeout
/// only after these. Nothing: the error is written.
std::optional<MultiPop> parse_multi_pop(const Call& call, std::size_t at, std::string_view front,
                                        std::string_view back);

}  // namespace proa::kv
