#include "kv/commands/families.hpp"

namespace proa::kv {

std::span<const Command> user_commands() { return {}; }

}  // namespace proa::kv
