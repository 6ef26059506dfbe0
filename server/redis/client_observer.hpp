#pragma once

#include <cstdint>
#include <string_view>

#include "kv/batch.hpp"
#include "kv/commands/command.hpp"

namespace proa::server {

struct Session;

struct AnsweredCommand {
  const kv::Command* row = nullptr;  ///< nullptr: the command is unknown
  kv::Args args = {};                ///< empty if the request was skipped for its size
  std::uint8_t database = 0;
  std::uint32_t microseconds = 0;
  std::string_view error = {};  ///< the reply if it is one, beginning with `-`
  bool has_run = true;          ///< false: it was refused, or its outcome is unknown
};

/// Sees the commands of all clients. The arguments are valid only during the call. Threads: the
/// loop.
class ClientObserver {
 public:
  virtual ~ClientObserver() = default;
  /// Once for each command of the store, before the replica gets it. For a transaction at EXEC.
  virtual void on_submit(Session& /*session*/, const kv::Command& /*row*/, kv::Args /*args*/,
                         kv::Context /*context*/) {}
  /// For a queued command when EXEC has run it, and before EXEC itself.
  virtual void on_answer(Session& /*session*/, const AnsweredCommand& /*command*/) {}
  virtual void on_reset(Session& /*session*/) {}
  virtual void on_close(Session& /*session*/) {}
};

}  // namespace proa::server
