#pragma once

#include <memory>
#include <string_view>

#include "kv/commands/command.hpp"
#include "kv/scripts/library.hpp"
#include "kv/scripts/script_name.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

/// Runs scripts and functions, and keeps them compiled. It may free all of that after any command,
/// and holds nothing that the next leader would need. Threads: one at a time.
///
/// Each Call has a host. The detail of an error is the reply, which the caller writes. If a limit
/// has ended the script, the writes of the command are taken back.
class Interpreter {
 public:
  struct Input {
    Args keys = {};
    Args arguments = {};
  };

  Interpreter();
  ~Interpreter();
  Interpreter(Interpreter&&) noexcept;
  Interpreter& operator=(Interpreter&&) noexcept;

  /// Quick for a script that is compiled already.
  Result<scripts::ScriptName> compile(Call& call, std::string_view body);
  /// Runs the code of a library to learn its functions.
  Result<scripts::Library> inspect(Call& call, std::string_view code);

  // These write the reply if they succeed.
  Result<void> run_script(Call& call, const scripts::ScriptName& name, std::string_view body,
                          Input input);
  Result<void> run_function(Call& call, const scripts::Function& function, Input input);

 private:
  class Machine;

  template <class Work>
  auto with_machine(Call& call, const Work& work);

  std::unique_ptr<Machine> machine_;  ///< made at its first use
};

}  // namespace proa::kv
