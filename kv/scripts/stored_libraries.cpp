#include "kv/scripts/stored_libraries.hpp"

#include <set>
#include <utility>

#include "kv/scripts/definition_writer.hpp"
#include "kv/scripts/errors.hpp"
#include "kv/scripts/words.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv::scripts {
namespace {

using LibraryNames = std::set<std::string_view>;

std::string encode_function(const Function& function) {
  return function.library + " " + function.name + " " + std::to_string(function.flags.bits) +
         (function.description ? " :" + *function.description : "");
}

Function decode_function(std::string_view text) {
  Function function{.library = std::string{take_word(text)},
                    .name = std::string{take_word(text)},
                    .flags = {.bits = static_cast<std::uint32_t>(take_number(text))}};
  if (!text.empty()) function.description = text.substr(1);
  return function;
}

void erase_libraries(const Call& call, DefinitionWriter& writer, const LibraryNames& names) {
  if (names.empty()) return;
  std::vector<std::string> functions;
  call.keys.definitions().for_each(Defined::function,
                                   [&](std::string_view name, std::string_view text) {
                                     if (names.contains(take_word(text)))
                                       functions.emplace_back(name);
                                   });
  for (const std::string& name : functions)
    writer.erase(Defined::function, name);
  for (const std::string_view name : names)
    writer.erase(Defined::library, name);
}

void add_library(const Call& call, DefinitionWriter& writer, const Library& library) {
  if (call.keys.definitions().find(Defined::library, library.name)) {
    const std::string quote = call.is(1, "load") ? "'" : "";  // as in Redis
    return writer.refuse("ERR Library " + quote + library.name + quote + " already exists");
  }
  writer.set(Defined::library, library.name, library.code);
  for (const Function& function : library.functions) {
    const std::string key = to_lower(function.name);
    if (call.keys.definitions().find(Defined::function, key))
      return writer.refuse("ERR Function " + function.name + " already exists");
    writer.set(Defined::function, key, encode_function(function));
  }
}

}  // namespace

std::optional<Function> find_function(const Definitions& definitions, std::string_view name) {
  return definitions.find(Defined::function, to_lower(name)).transform(decode_function);
}

std::map<std::string, std::vector<Function>, std::less<>> functions_by_library(
    const Definitions& definitions) {
  std::map<std::string, std::vector<Function>, std::less<>> all;
  definitions.for_each(Defined::function, [&](std::string_view, std::string_view text) {
    Function function = decode_function(text);
    std::vector<Function>& of_library = all[function.library];
    of_library.push_back(std::move(function));
  });
  return all;
}

Result<void> store_libraries(Call& call, std::span<const Library> libraries,
                             IfLibraryExists policy) {
  DefinitionWriter writer{call};
  if (policy == IfLibraryExists::flush_all) {
    writer.clear(Defined::library);
    writer.clear(Defined::function);
  }
  LibraryNames replaced;
  for (const Library& library : libraries) {
    if (!call.keys.definitions().find(Defined::library, library.name)) continue;
    if (policy == IfLibraryExists::replace) replaced.insert(library.name);
  }
  erase_libraries(call, writer, replaced);
  for (const Library& library : libraries)
    add_library(call, writer, library);
  return writer.finish();
}

Result<void> delete_library(Call& call, std::string_view name) {
  if (!call.keys.definitions().find(Defined::library, name))
    return error_reply("ERR Library not found");
  DefinitionWriter writer{call};
  erase_libraries(call, writer, {name});
  return writer.finish();
}

}  // namespace proa::kv::scripts
