#pragma once

#include <string_view>

#include "kv/commands/call.hpp"
#include "kv/scripts/script_name.hpp"
#include "proa/base/result.hpp"

// The scripts of the cluster. Defined::script has their bodies. Defined::eviction has a queue of
// those that EVAL has added:
//
//     queue      the numbers of the oldest and of the next one, and the bytes of all: `3 5 120`
//     a number   the name of the script, a space, and its length
//     a name     nothing; SCRIPT LOAD removes this, and the script then stays

namespace proa::kv::scripts {

/// For EVAL. It may remove the oldest scripts that EVAL has added.
Result<void> remember_script(Call& call, const ScriptName& name, std::string_view body);
/// For SCRIPT LOAD. The script stays until flush_scripts.
Result<void> keep_script(Call& call, const ScriptName& name, std::string_view body);
Result<void> flush_scripts(Call& call);

}  // namespace proa::kv::scripts
