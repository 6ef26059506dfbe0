#include "kv/commands/families.hpp"

namespace proa::kv {

std::span<const Command> script_commands() { return {}; }

}  // namespace proa::kv
