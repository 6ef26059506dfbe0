#pragma once

#include <cstddef>
#include <string_view>

#include "kv/data/value.hpp"
#include "kv/keys/keyspace.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/result.hpp"

// A value that is too large for an entry goes in parts. Each part is a value of the same type. The
// first one replaces the key, and each later one extends it.

namespace proa::kv {

/// Gives `take` the parts, each of about `part_bytes` or one element. Equal values have equal
/// parts. Errors: the first one of `take`.
Result<void> split_value(const Value& value, std::size_t part_bytes,
                         Fn<Result<void>(const Value& part)> take);

/// The key exists. False: it has another type, or cannot be continued by this part.
bool extend_value(Keyspace& keys, std::string_view key, const Value& part);

}  // namespace proa::kv
