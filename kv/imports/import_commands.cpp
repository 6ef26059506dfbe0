#include "kv/commands/families.hpp"

namespace proa::kv {

std::span<const Command> import_commands() { return {}; }

}  // namespace proa::kv
