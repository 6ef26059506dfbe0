#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "kv/scripts/shebang.hpp"

namespace proa::kv::scripts {

struct Function {
  std::string library = {};
  std::string name = {};  ///< FCALL ignores its case
  ScriptFlags flags = {};
  std::optional<std::string> description = {};

  std::size_t bytes() const {
    return sizeof(Function) + library.size() + name.size() +
           (description ? description->size() : 0);
  }
};

struct Library {
  std::string name = {};
  std::string code = {};
  std::vector<Function> functions = {};
};

}  // namespace proa::kv::scripts
