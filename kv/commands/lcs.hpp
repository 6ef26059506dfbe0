#pragma once

#include "kv/commands/call.hpp"

namespace proa::kv {

/// Its row is among those of the strings.
void lcs(Call& call);

}  // namespace proa::kv
