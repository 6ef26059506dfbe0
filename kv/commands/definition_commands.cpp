#include "kv/commands/definition_commands.hpp"

#include <array>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"

namespace proa::kv {
namespace {

void change_definition(Call& call) {
  const auto number = call.integer_in(1, 0, kDefinedKinds - 1);
  Definitions* const definitions = number ? call.keys.definitions_to_change() : nullptr;
  if (definitions == nullptr) return;
  const auto kind = static_cast<Defined>(*number);
  if (call.command.name == kDefineCommand) {
    definitions->set(kind, call.args[2], call.args[3]);
  } else if (call.args.size() > 2) {
    definitions->erase(kind, call.args[2]);
  } else {
    definitions->clear(kind);
  }
  call.reply.ok();
}

constexpr std::array kDefinitionCommands{
    Command{.name = kDefineCommand,
            .arity = 4,
            .flags = kLogged | kInternal | kNoScript,
            .group = Group::server,
            .syntax = "kind:integer name text",
            .summary = "Stores a definition.",
            .run = change_definition},
    Command{.name = kUndefineCommand,
            .arity = -2,
            .flags = kLogged | kInternal | kNoScript,
            .group = Group::server,
            .syntax = "kind:integer name?",
            .summary = "Deletes a definition, or all of a kind.",
            .run = change_definition}};

}  // namespace

std::span<const Command> definition_commands() { return kDefinitionCommands; }

}  // namespace proa::kv
