#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "kv/commands/command.hpp"

namespace proa::kv {

/// Finds commands by their names, in upper or lower case.
class CommandTable {
 public:
  explicit CommandTable(std::vector<const Command*> rows);

  std::span<const Command* const> rows() const { return rows_; }  ///< by name, with subcommands
  /// A subcommand has its whole name. nullptr: there is none.
  const Command* find(std::string_view name) const;
  /// The subcommand if `args` name one, otherwise the command.
  const Command* find(Args args) const;

 private:
  std::size_t place_of(std::string_view name) const;

  std::vector<const Command*> rows_;
  std::vector<const Command*> slots_;  ///< a hash table
};

/// The commands that the store runs.
const CommandTable& store_commands();

}  // namespace proa::kv
