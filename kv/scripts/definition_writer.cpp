#include "kv/scripts/definition_writer.hpp"

#include <utility>
#include <vector>

#include "kv/commands/command_table.hpp"
#include "kv/commands/definition_commands.hpp"
#include "kv/commands/script_host.hpp"
#include "kv/scripts/errors.hpp"

namespace proa::kv::scripts {

void DefinitionWriter::set(Defined kind, std::string_view name, std::string_view text) {
  run(kDefineCommand, kind, {name, text});
}

void DefinitionWriter::erase(Defined kind, std::string_view name) {
  run(kUndefineCommand, kind, {name});
}

void DefinitionWriter::clear(Defined kind) { run(kUndefineCommand, kind, {}); }

void DefinitionWriter::refuse(std::string reply) {
  if (error_.empty()) error_ = std::move(reply);
}

void DefinitionWriter::run(std::string_view command, Defined kind,
                           std::initializer_list<std::string_view> rest) {
  if (!error_.empty()) return;
  const std::string number = std::to_string(std::to_underlying(kind));
  std::vector<std::string_view> args = {command, number};
  args.insert(args.end(), rest);
  ReplyBytes reply;
  call_.host->run(*store_commands().find(command), {.database = call_.keys.database()}, args,
                  reply);
  if (const ScriptEnd end = call_.host->must_end(); end != ScriptEnd::none)
    error_ = call_.host->error_of(end);
  if (error_.empty() && reply.text.starts_with('-'))
    error_ = reply.text.substr(1, reply.text.find('\r') - 1);
}

Result<void> DefinitionWriter::finish() {
  if (error_.empty()) return {};
  call_.host->undo();
  return error_reply(std::move(error_));
}

}  // namespace proa::kv::scripts
