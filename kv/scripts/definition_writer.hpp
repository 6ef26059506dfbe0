#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "kv/commands/call.hpp"
#include "kv/definitions.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::scripts {

/// Changes definitions through the host of a command, so that the log gets the changes.
class DefinitionWriter {
 public:
  explicit DefinitionWriter(Call& call) : call_(call) {}

  // Names and texts must not point into the definitions.
  void set(Defined kind, std::string_view name, std::string_view text);
  void erase(Defined kind, std::string_view name);
  void clear(Defined kind);
  void refuse(std::string reply);  ///< finish() then fails

  /// If a change has failed or a limit is reached, it takes back all writes of the command.
  Result<void> finish();

 private:
  void run(std::string_view command, Defined kind, std::initializer_list<std::string_view> rest);

  Call& call_;
  std::string error_ = {};  ///< the first; no change follows it
};

}  // namespace proa::kv::scripts
