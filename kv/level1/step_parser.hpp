#pragma once

#include <span>
#include <string_view>
#include <variant>

#include "kv/level1/command.hpp"
#include "kv/level1/reply.hpp"

namespace proa::kv::level1 {

/// Level 1 has no such command, option or size.
struct NeedsLevel2 {};

/// `name` is that of the row, which accepts so many arguments. The step points into these, and for
/// RESTORE into `restored`. That of WATCH has all keys, and an entry needs one step for each.
std::variant<Step, Refusal, NeedsLevel2> parse_step(std::string_view name,
                                                    std::span<const std::string_view> args,
                                                    SharedBytes& restored);

}  // namespace proa::kv::level1
