#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/call.hpp"
#include "kv/definitions.hpp"
#include "kv/scripts/library.hpp"
#include "proa/base/result.hpp"

// The libraries of the cluster. Defined::library has their code by their names. Defined::function
// has these words for each name in lower case: the library, the name, the bits of the flags, and a
// colon before the description if there is one. So only FUNCTION LOAD and FCALL need Lua.

namespace proa::kv::scripts {

std::optional<Function> find_function(const Definitions& definitions, std::string_view name);
std::map<std::string, std::vector<Function>, std::less<>> functions_by_library(
    const Definitions& definitions);

enum class IfLibraryExists : std::uint8_t { refuse, replace, flush_all };

/// Stores all of them or none.
Result<void> store_libraries(Call& call, std::span<const Library> libraries,
                             IfLibraryExists policy);
Result<void> delete_library(Call& call, std::string_view name);

}  // namespace proa::kv::scripts
