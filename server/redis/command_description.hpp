#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"

// What COMMAND tells about a row, in the form and order of Redis.

namespace proa::server {

void write_command_info(kv::ReplyWriter& out, const kv::Command& row);
void write_command_docs(kv::ReplyWriter& out, const kv::Command& row);  ///< its name, then a map
/// What the command does with the key that has this number among its keys.
void write_key_access(kv::ReplyWriter& out, const kv::Command& row, std::size_t key);
std::vector<std::string_view> access_categories_of(const kv::Command& row);  ///< like `@read`

}  // namespace proa::server
