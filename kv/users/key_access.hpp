#pragma once

#include <cstddef>
#include <string_view>

#include "kv/commands/command.hpp"

namespace proa::kv {

/// The part of Command::access for the key that has this number among the keys of `args`, such as
/// `RW access delete`.
std::string_view access_to_key(const Command& row, Args args, std::size_t key);

/// `BY` or `GET`, if this is a SORT that reads keys whose names depend on the data. Otherwise
/// empty.
std::string_view sort_option_with_keys(const Command& row, Args args);

}  // namespace proa::kv
