#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "kv/definitions.hpp"
#include "kv/scripts/script_name.hpp"
#include "kv/scripts/shebang.hpp"

struct lua_State;

namespace proa::kv::scripts {

/// Where compiled scripts and loaded libraries lie in Lua's registry. Whether one exists for the
/// clients is known only to the Definitions.
class CodeCache {
 public:
  struct Script {
    ScriptName name = {};
    std::string body = {};
    ScriptFlags flags = {};
    int function = 0;
  };

  // nullptr: there is none.
  const Script* find_script(const ScriptName& name) const;
  const Script* find_script(std::string_view body) const;
  const Script& add_script(Script script);

  /// The table of its callbacks. Nothing: it is not loaded, or has another code by now.
  std::optional<int> find_library(lua_State* lua, const Definitions& definitions,
                                  std::string_view name);
  /// The code is that of the definitions which find_library has got last.
  void add_library(std::string_view name, std::string_view code, int callbacks);
  void erase_library(lua_State* lua, std::string_view name);

  std::size_t bytes() const { return bytes_; }  ///< outside Lua

 private:
  struct Loaded {
    std::string code = {};
    int callbacks = 0;
  };
  /// Most bodies differ in their lengths.
  struct ShorterFirst {
    bool operator()(std::string_view a, std::string_view b) const {
      return a.size() != b.size() ? a.size() < b.size() : a < b;
    }
  };

  std::map<ScriptName, Script> scripts_ = {};
  std::map<std::string_view, const Script*, ShorterFirst> by_body_ = {};
  std::map<std::string, Loaded, std::less<>> libraries_ = {};
  std::shared_ptr<const Hash> codes_ = {};  ///< with which all of `libraries_` agree
  std::size_t bytes_ = 0;
};

}  // namespace proa::kv::scripts
