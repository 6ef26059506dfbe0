#include <array>
#include <string>
#include <utility>
#include <vector>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/script_host.hpp"
#include "kv/limits.hpp"
#include "kv/pattern.hpp"
#include "kv/scripts/command_parts.hpp"
#include "kv/scripts/interpreter.hpp"
#include "kv/scripts/library_dump.hpp"
#include "kv/scripts/stored_libraries.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::size_t kShownOptionBytesMax = 128;
constexpr std::size_t kListStepsMax = std::size_t{1} << 24;

std::string shown_option(const Call& call, std::size_t at) {
  return std::string{call.args[at].substr(0, kShownOptionBytesMax)};
}

void refuse_arguments(const Call& call) {
  call.reply.error("ERR unknown subcommand or wrong number of arguments for '" +
                   shown_option(call, 1) + "'. Try FUNCTION HELP.");
}

void fcall(Call& call) {
  const auto function = find_function(call.keys.definitions(), call.args[1]);
  if (!function) return call.reply.error("ERR Function not found");
  const auto input = input_of(call, "ERR Bad number of keys provided");
  if (input) write_error_of(call, call.host->interpreter().run_function(call, *function, *input));
}

void function_load(Call& call) {
  for (std::size_t at = 2; at + 1 < call.args.size(); ++at) {
    if (!call.is(at, "replace"))
      return call.reply.error("ERR Unknown option given: " + shown_option(call, at));
  }
  const auto policy = call.args.size() > 3 ? IfLibraryExists::replace : IfLibraryExists::refuse;
  const Result<Library> library = call.host->interpreter().inspect(call, call.args.back());
  if (write_error_of(call, library)) return;
  if (!write_error_of(call, store_libraries(call, {&*library, 1}, policy)))
    call.reply.bulk(library->name);
}

void function_delete(Call& call) {
  if (!write_error_of(call, delete_library(call, call.args[2]))) call.reply.ok();
}

void function_flush(Call& call) {
  if (call.args.size() > 3) return refuse_arguments(call);
  if (!has_flush_mode(call))
    return call.reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  if (!write_error_of(call, store_libraries(call, {}, IfLibraryExists::flush_all))) call.reply.ok();
}

void function_dump(Call& call) {
  if (call.reply.is_wanted()) call.reply.bulk(dump_libraries(call.keys.definitions()));
}

void function_restore(Call& call) {
  if (call.args.size() > 4) return refuse_arguments(call);
  IfLibraryExists policy = IfLibraryExists::refuse;
  if (call.is(3, "replace")) {
    policy = IfLibraryExists::replace;
  } else if (call.is(3, "flush")) {
    policy = IfLibraryExists::flush_all;
  } else if (call.args.size() == 4 && !call.is(3, "append")) {
    return call.reply.error(
        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  }
  const Result<std::vector<std::string>> codes = codes_of_dump(call.args[2]);
  if (write_error_of(call, codes)) return;
  std::vector<Library> libraries;
  std::size_t bytes = 0;
  for (const std::string& code : *codes) {
    Result<Library> library = call.host->interpreter().inspect(call, code);
    if (write_error_of(call, library)) return;
    for (const Function& function : library->functions)
      bytes += function.bytes();
    if (bytes > kBatchBytesMax)
      return call.reply.error(call.host->error_of(ScriptEnd::entry_is_full));
    libraries.push_back(*std::move(library));
  }
  if (!write_error_of(call, store_libraries(call, libraries, policy))) call.reply.ok();
}

void write_function(ReplyWriter& reply, const Function& function) {
  reply.map(3);
  reply.bulk("name");
  reply.bulk(function.name);
  reply.bulk("description");
  reply.bulk_or_nil(function.description);
  reply.bulk("flags");
  const std::size_t mark = reply.mark();
  std::uint64_t count = 0;
  for (std::size_t bit = 0; bit < ScriptFlags::kNames.size(); ++bit) {
    if ((function.flags.bits >> bit & 1U) == 0) continue;
    reply.simple(ScriptFlags::kNames[bit]);
    ++count;
  }
  reply.before(mark, &ReplyWriter::set, count);
}

void write_library(const Call& call, std::string_view name, std::span<const Function> functions,
                   bool with_code) {
  ReplyWriter& reply = call.reply;
  reply.map(with_code ? 4 : 3);
  reply.bulk("library_name");
  reply.bulk(name);
  reply.bulk("engine");
  reply.bulk("LUA");
  reply.bulk("functions");
  reply.array(functions.size());
  for (const Function& function : functions)
    write_function(reply, function);
  if (!with_code) return;
  reply.bulk("library_code");
  reply.bulk_or_nil(call.keys.definitions().find(Defined::library, name));
}

void function_list(Call& call) {
  bool with_code = false;
  std::optional<std::string> pattern;
  for (std::size_t at = 2; at < call.args.size(); ++at) {
    if (!with_code && call.is(at, "withcode")) {
      with_code = true;
    } else if (!pattern && call.is(at, "libraryname")) {
      if (++at == call.args.size())
        return call.reply.error("ERR library name argument was not given");
      pattern = to_lower(call.args[at]);
    } else {
      return call.reply.error("ERR Unknown argument " + shown_option(call, at));
    }
  }
  auto libraries = functions_by_library(call.keys.definitions());
  std::size_t steps = kListStepsMax;
  std::erase_if(libraries, [&](const auto& library) {
    return pattern && !matches(*pattern, to_lower(library.first), steps);
  });
  if (steps == 0) return call.reply.error("ERR the pattern takes too long; use a simpler one");
  call.reply.array(libraries.size());
  for (const auto& [name, functions] : libraries)
    write_library(call, name, functions, with_code);
}

/// No function runs meanwhile, since the store runs one command at a time.
void function_stats(Call& call) {
  ReplyWriter& reply = call.reply;
  reply.map(2);
  reply.bulk("running_script");
  reply.nil();
  reply.bulk("engines");
  reply.map(1);
  reply.bulk("LUA");
  reply.map(2);
  reply.bulk("libraries_count");
  reply.count(call.keys.definitions().of(Defined::library)->size());
  reply.bulk("functions_count");
  reply.count(call.keys.definitions().of(Defined::function)->size());
}

constexpr std::string_view kFcallSyntax = "function numkeys:integer key:key?* arg?*";
constexpr std::string_view kOnAllShards = "request_policy:all_shards response_policy:all_succeeded";

constexpr std::array kFunctionCommands{
    invoking_row({.name = "fcall",
                  .flags = kLogged,
                  .since = "7.0.0",
                  .syntax = kFcallSyntax,
                  .summary = "Runs a function.",
                  .run = fcall}),
    invoking_row({.name = "fcall_ro",
                  .flags = kReadOnly,
                  .since = "7.0.0",
                  .syntax = kFcallSyntax,
                  .summary = "Runs a function that has the flag no-writes.",
                  .run = fcall}),
    Command{.name = "function",
            .arity = -2,
            .group = Group::scripting,
            .since = "7.0.0",
            .summary = "Commands for libraries of functions."},
    Command{.name = "function|delete",
            .arity = 3,
            .flags = kScript | kWrite | kNoScript,
            .group = Group::scripting,
            .since = "7.0.0",
            .syntax = "library-name",
            .summary = "Deletes a library.",
            .tips = kOnAllShards,
            .run = function_delete},
    Command{.name = "function|dump",
            .arity = 2,
            .flags = kNoScript,
            .group = Group::scripting,
            .since = "7.0.0",
            .summary = "Returns all libraries in the format of Redis.",
            .run = function_dump},
    Command{.name = "function|flush",
            .arity = -2,
            .flags = kScript | kWrite | kNoScript,
            .group = Group::scripting,
            .since = "7.0.0",
            .syntax = "flush-type?{async=ASYNC sync=SYNC}",
            .summary = "Deletes all libraries.",
            .tips = kOnAllShards,
            .run = function_flush},
    Command{.name = "function|list",
            .arity = -2,
            .flags = kNoScript,
            .group = Group::scripting,
            .since = "7.0.0",
            .syntax = "library-name-pattern:string=LIBRARYNAME? withcode=WITHCODE?",
            .summary = "Lists the libraries and their functions.",
            .tips = "nondeterministic_output_order",
            .run = function_list},
    Command{.name = "function|load",
            .arity = -3,
            .flags = kScript | kWrite | kDenyOom | kNoScript,
            .group = Group::scripting,
            .since = "7.0.0",
            .syntax = "replace=REPLACE? function-code",
            .summary = "Stores a library in the cluster.",
            .tips = kOnAllShards,
            .run = function_load},
    Command{.name = "function|restore",
            .arity = -3,
            .flags = kScript | kWrite | kDenyOom | kNoScript,
            .group = Group::scripting,
            .since = "7.0.0",
            .syntax = "serialized-value policy?{flush=FLUSH append=APPEND replace=REPLACE}",
            .summary = "Stores the libraries of a FUNCTION DUMP.",
            .tips = kOnAllShards,
            .run = function_restore},
    Command{.name = "function|stats",
            .arity = 2,
            .flags = kNoScript | kAllowBusy,
            .group = Group::scripting,
            .since = "7.0.0",
            .summary = "Counts the libraries and functions.",
            .tips = "nondeterministic_output request_policy:all_shards response_policy:special",
            .run = function_stats}};

}  // namespace
}  // namespace proa::kv::scripts

std::span<const proa::kv::Command> proa::kv::function_commands() {
  return scripts::kFunctionCommands;
}
