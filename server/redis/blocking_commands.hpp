#pragma once

#include <string>
#include <vector>

#include "kv/batch.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// A command with kv::kBlocking outside a transaction.
struct BlockingCommand {
  const kv::Command* row = nullptr;
  kv::Context context = {};
  std::vector<std::string> args = {};
};

/// The session lives until LateReply::abandon has run or the reply is given.
LateReply run_blocking(Session& session, BlockingCommand command);

}  // namespace proa::server
