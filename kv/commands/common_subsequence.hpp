#pragma once

#include <cstdint>

#include "kv/level1/query.hpp"
#include "kv/level1/reply.hpp"

namespace proa::kv {

/// Answers LCS as Redis does: of several longest common subsequences, the same one. `form` is one
/// of the kinds for it; ranges shorter than `bytes_min` are left out.
StepReply common_subsequence(ByteView a, ByteView b, QueryKind form, std::int64_t bytes_min);

}  // namespace proa::kv
