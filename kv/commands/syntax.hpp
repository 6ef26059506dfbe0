#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"

namespace proa::kv {

/// A part of Command::syntax.
struct SyntaxPart {
  std::string_view name = {};
  std::string_view type = {};  ///< as COMMAND DOCS has it; also pure-token, oneof and block
  std::string_view token = {};
  bool is_optional = false;
  bool is_repeated = false;
  std::vector<SyntaxPart> parts = {};  ///< of oneof and block
};

std::vector<SyntaxPart> parse_syntax(std::string_view syntax);
/// As a manual has it: `key [NX | XX] score member [score member ...]`.
std::string usage_of(std::string_view syntax);
/// The reply to a subcommand HELP, whose row is `help`.
void write_help(ReplyWriter& reply, const Command& help, std::span<const Command* const> rows);

}  // namespace proa::kv
