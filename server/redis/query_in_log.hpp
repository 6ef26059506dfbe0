#pragma once

#include <utility>

#include "kv/level1/command.hpp"
#include "kv/level1/reply.hpp"

namespace proa::server {

/// The query as a transaction of one step, so that it has a place in the log. It then waits for the
/// disks and fails when writes fail, and the server does not repeat it.
inline SharedBytes encode_as_command(const kv::Query& query) {
  return kv::encode_command(kv::TransactionCommand{.steps = {kv::step_of(query)}});
}

/// The reply to the query, from that to such a command.
inline kv::Reply reply_to_query(kv::Reply reply) {
  auto* const replies = std::get_if<kv::Replies>(&reply);
  if (replies == nullptr || replies->all.size() != 1) return reply;
  return kv::reply_of(std::move(replies->all.front()));
}

}  // namespace proa::server
