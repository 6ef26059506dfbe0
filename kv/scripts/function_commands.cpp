#include "kv/commands/families.hpp"

namespace proa::kv {

std::span<const Command> function_commands() { return {}; }

}  // namespace proa::kv
