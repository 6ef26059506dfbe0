#pragma once

#include <cstdint>

#include "kv/commands/call.hpp"

// The commands that take elements from the ends of lists. Their rows are in list_commands.cpp.

namespace proa::kv {

enum class ListEnd : std::uint8_t { left, right };

void lpop(Call& call);
void rpop(Call& call);
void blpop(Call& call);
void brpop(Call& call);
void lmpop(Call& call);
void blmpop(Call& call);
void lmove(Call& call);
void blmove(Call& call);
void rpoplpush(Call& call);
void brpoplpush(Call& call);

}  // namespace proa::kv
