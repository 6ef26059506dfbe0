#pragma once

#include <cstddef>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"

// What COMMAND tells about a row, in the form and order of Redis.

namespace proa::server {

void write_command_info(kv::ReplyWriter& out, const kv::Command& row);
void write_command_docs(kv::ReplyWriter& out, const kv::Command& row);  ///< its name, then a map
/// What the command does with the key that has this number among its keys.
void write_key_access(kv::ReplyWriter& out, const kv::Command& row, kv::Args args, std::size_t key);

}  // namespace proa::server
