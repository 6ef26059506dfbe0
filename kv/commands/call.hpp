#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "kv/commands/command.hpp"
#include "kv/keys/keyspace.hpp"
#include "kv/replies.hpp"
#include "proa/base/detail/ascii.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {

class ScriptHost;

/// One command with all that its function needs. The function writes exactly one reply.
///
/// Its effect may depend only on the arguments, the data, Keyspace::now and `random`: never on
/// memory, the shape of a tree, libm, the locale, or whether the reply is wanted.
///
/// The number of arguments fits the row, and no key is too long.
struct Call {
  const Command& command;
  Args args;
  Keyspace& keys;
  ReplyWriter& reply;
  Random random;  ///< in an entry the same on every server
  std::optional<Wait> waits = {};
  ScriptHost* host = nullptr;  ///< only with kScript; such a command changes data only through it

  /// Whether the argument exists and is this word, in upper or lower case.
  bool is(std::size_t at, std::string_view word) const {
    return at < args.size() && equal_ignoring_case(args[at], word);
  }
  void wrong_arity() const { reply.wrong_arity(command.name); }

  // Each of these writes an error if it returns nothing: `error`, or Redis's usual one.
  std::optional<std::int64_t> integer(std::size_t at, std::string_view error = {}) const;
  std::optional<std::int64_t> integer_in(std::size_t at, std::int64_t min, std::int64_t max,
                                         std::string_view error = {}) const;
  std::optional<std::int64_t> not_negative(std::size_t at, std::string_view error = {}) const;
  std::optional<double> number(std::size_t at, std::string_view error = {}) const;  ///< never NaN
  std::optional<std::chrono::milliseconds> timeout_in_seconds(std::size_t at) const;
  std::optional<std::chrono::milliseconds> timeout_in_milliseconds(std::size_t at) const;

  /// A blocking command has found nothing. It has taken nothing, and writes the reply for
  /// a timeout. The server first runs such a command as a read, and makes it an entry when it asks
  /// to change a key. So an idle worker causes no entry.
  void wait(std::chrono::milliseconds timeout, Args waited_keys);
  /// Writes the reply to a subcommand HELP, from the rows of the other subcommands.
  static void help(Call& call);
};

}  // namespace proa::kv
