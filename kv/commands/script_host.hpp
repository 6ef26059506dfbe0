#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kv/batch.hpp"
#include "kv/replies.hpp"
#include "proa/base/logger.hpp"

namespace proa::kv {

class Interpreter;

/// Why a script must end. It then changes nothing.
enum class ScriptEnd : std::uint8_t {
  none,
  killed,        ///< by SCRIPT KILL or FUNCTION KILL
  out_of_time,   ///< see Settings::script_milliseconds_max
  out_of_room,   ///< the data would exceed what this server may hold
  entry_is_full  ///< the writes of the batch do not fit into one entry
};

/// What the store gives a command with kScript, in a draft or in a read.
class ScriptHost {
 public:
  virtual ~ScriptHost() = default;

  virtual Interpreter& interpreter() = 0;     ///< the same for all commands of the store
  virtual std::string_view user() const = 0;  ///< who has sent the command; see Batch::user
  /// Runs a command of the store without kScript, whose arguments fit its row, and adds its reply.
  /// If it may change something, the log gets it; that is not allowed with kReadOnly. A blocking
  /// command does not wait. Afterwards Call::keys shows the change.
  virtual void run(const Command& command, Context context, Args args, ReplyBytes& reply) = 0;
  /// Takes back all that `run` has done for this command.
  virtual void undo() = 0;
  /// Quick enough to be asked after each `run`, and after every thousand steps of Lua.
  virtual ScriptEnd must_end() = 0;
  virtual std::string error_of(ScriptEnd why) const = 0;  ///< for the client; `why` is not `none`
  /// The data was above the memory limit when the command began, and eviction does not help.
  virtual bool lacks_memory() const = 0;
  /// For redis.log. The host limits the number of lines, and makes each one line of text.
  virtual void log(LogLevel level, std::string_view text) = 0;
};

}  // namespace proa::kv
