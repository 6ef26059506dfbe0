#pragma once

#include <string>
#include <string_view>

#include "kv/batch.hpp"
#include "kv/commands/call.hpp"
#include "kv/scripts/shebang.hpp"
#include "kv/users/rights.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::scripts {

/// Checks and runs the commands of one call of a script or a function.
class InnerCommands {
 public:
  InnerCommands(Call& call, ScriptFlags flags, ScriptRights& rights);

  /// Whether the script may begin.
  Result<void> check_start() const;
  /// Adds the reply of the command, or an error.
  void run(Args args, ReplyBytes& reply);
  /// Whether the user may run the command. Errors: it is unknown, or its arguments do not fit.
  Result<bool> is_permitted(Args args);

  Protocol protocol() const { return context_.protocol; }
  void set_protocol(Protocol protocol) { context_.protocol = protocol; }

 private:
  std::string refusal_of(const Command* command, Args args);
  void run_for_server(const Command& command, Args args, ReplyBytes& into);

  Call& call_;
  ScriptFlags flags_;
  ScriptRights& rights_;
  Context context_;
  bool has_written_ = false;
};

}  // namespace proa::kv::scripts
