#pragma once

#include <span>
#include <string_view>
#include <type_traits>
#include <variant>

#include "kv/level1/command.hpp"
#include "kv/level1/limits.hpp"
#include "kv/level1/query.hpp"
#include "kv/level1/reply.hpp"
#include "proa/base/assert.hpp"

namespace proa::server {

using Arguments = std::span<const SharedBytes>;  ///< the first is the command's name

/// A write, a read, or the reason for a refusal.
using DataRequest = std::variant<kv::Command, kv::Query, kv::Refusal>;

/// The step points into the request.
inline kv::Step step_of(const DataRequest& request) {
  if (const auto* const query = std::get_if<kv::Query>(&request)) return kv::step_of(*query);
  return std::visit(
      [](const auto& command) -> kv::Step {
        if constexpr (std::is_same_v<std::remove_cvref_t<decltype(command)>,
                                     kv::TransactionCommand>) {
          PROA_ASSERT(false);  // no DataCommand returns one
          return kv::QueryStep{};
        } else {
          return command;
        }
      },
      std::get<kv::Command>(request));
}

// For requests with the right number of arguments (CommandSpec::arity). The commands point into the
// arguments.
DataRequest parse_get(Arguments arguments);
DataRequest parse_set(Arguments arguments);
DataRequest parse_getset(Arguments arguments);
DataRequest parse_del(Arguments arguments);
DataRequest parse_exists(Arguments arguments);
DataRequest parse_incr(Arguments arguments);
DataRequest parse_decr(Arguments arguments);
DataRequest parse_incrby(Arguments arguments);
DataRequest parse_decrby(Arguments arguments);
DataRequest parse_mget(Arguments arguments);
DataRequest parse_mset(Arguments arguments);
DataRequest parse_append(Arguments arguments);
DataRequest parse_strlen(Arguments arguments);
DataRequest parse_dbsize(Arguments arguments);
DataRequest parse_expire(Arguments arguments);
DataRequest parse_pexpire(Arguments arguments);
DataRequest parse_expireat(Arguments arguments);
DataRequest parse_pexpireat(Arguments arguments);
DataRequest parse_persist(Arguments arguments);
DataRequest parse_ttl(Arguments arguments);
DataRequest parse_pttl(Arguments arguments);
DataRequest parse_expiretime(Arguments arguments);
DataRequest parse_pexpiretime(Arguments arguments);
DataRequest parse_setnx(Arguments arguments);
DataRequest parse_setex(Arguments arguments);
DataRequest parse_psetex(Arguments arguments);
DataRequest parse_getdel(Arguments arguments);
DataRequest parse_getex(Arguments arguments);
DataRequest parse_delex(Arguments arguments);
DataRequest parse_msetnx(Arguments arguments);
DataRequest parse_getrange(Arguments arguments);
DataRequest parse_setrange(Arguments arguments);
DataRequest parse_incrbyfloat(Arguments arguments);
DataRequest parse_lcs(Arguments arguments);
DataRequest parse_type(Arguments arguments);
DataRequest parse_object_encoding(Arguments arguments);
DataRequest parse_memory_usage(Arguments arguments);
DataRequest parse_rename(Arguments arguments);
DataRequest parse_renamenx(Arguments arguments);
DataRequest parse_copy(Arguments arguments);
DataRequest parse_move(Arguments arguments);
DataRequest parse_dump(Arguments arguments);
DataRequest parse_restore(Arguments arguments);
DataRequest parse_scan(Arguments arguments);
DataRequest parse_keys(Arguments arguments);
DataRequest parse_randomkey(Arguments arguments);
DataRequest parse_flush(Arguments arguments);

/// Ignores the case of ASCII letters.
bool same_word(ByteView argument, std::string_view word);

}  // namespace proa::server
