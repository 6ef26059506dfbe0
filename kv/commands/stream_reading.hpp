#pragma once

#include <cstddef>
#include <vector>

#include "kv/commands/call.hpp"

namespace proa::kv {

void xread(Call& call);
void xreadgroup(Call& call);
/// For KeyPlaces::find of both.
void find_stream_read_keys(Args args, std::vector<std::size_t>& positions);

}  // namespace proa::kv
