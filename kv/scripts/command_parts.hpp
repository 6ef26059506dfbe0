#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/scripts/interpreter.hpp"
#include "proa/base/result.hpp"

// What the commands of scripts and those of functions share.

namespace proa::kv::scripts {

/// The row of a command such as EVAL.
constexpr Command invoking_row(Command row) {
  row.arity = -3;
  row.flags |= kScript | kNoScript | kStale | kSkipMonitor;
  row.keys = {.count_at = 2};
  row.access = (row.flags & kReadOnly) != 0 ? "RO access" : "RW access update";
  row.group = Group::scripting;
  return row;
}

/// The keys and the other arguments of such a command. `not_a_number` replaces the usual error.
inline std::optional<Interpreter::Input> input_of(const Call& call,
                                                  std::string_view not_a_number = {}) {
  const auto count = call.integer(2, not_a_number);
  if (!count) return std::nullopt;
  const Args rest = call.args.subspan(3);
  if (*count < 0 || std::cmp_greater(*count, rest.size())) {
    call.reply.error(*count < 0 ? "ERR Number of keys can't be negative"
                                : "ERR Number of keys can't be greater than number of args");
    return std::nullopt;
  }
  const auto keys = static_cast<std::size_t>(*count);
  return Interpreter::Input{.keys = rest.first(keys), .arguments = rest.subspan(keys)};
}

/// False: there is none.
template <class Value>
bool write_error_of(const Call& call, const Result<Value>& result) {
  if (!result) call.reply.error(result.error().detail);
  return !result;
}

/// Whether FLUSH has no option, or one of the two that make no difference here.
inline bool has_flush_mode(const Call& call) {
  return call.args.size() == 2 ||
         (call.args.size() == 3 && (call.is(2, "sync") || call.is(2, "async")));
}

}  // namespace proa::kv::scripts
