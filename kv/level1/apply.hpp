#pragma once

#include <optional>

#include "kv/level1/reply.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/result.hpp"
#include "proa/port/fsm.hpp"

namespace proa::kv {
class Table;
}

namespace proa::kv::level1 {

/// Applies an entry of version 1 or 2 to database 0, which holds only strings. It also removes some
/// expired keys and moves `log_time`, which is absent until the first entry of version 2.
///
/// A damaged entry gets a Refusal. Errors: unsupported_protocol, and the store must stop.
Result<Reply> apply(const Committed& entry, bool is_reply_wanted, Table& table,
                    std::optional<UnixTime>& log_time);

}  // namespace proa::kv::level1
