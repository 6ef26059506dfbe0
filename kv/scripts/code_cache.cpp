#include "kv/scripts/code_cache.hpp"

#include <lua.hpp>
#include <utility>

namespace proa::kv::scripts {
namespace {

constexpr std::size_t kCacheNodeBytes = 256;

}  // namespace

const CodeCache::Script* CodeCache::find_script(const ScriptName& name) const {
  const auto found = scripts_.find(name);
  return found == scripts_.end() ? nullptr : &found->second;
}

const CodeCache::Script* CodeCache::find_script(std::string_view body) const {
  const auto found = by_body_.find(body);
  return found == by_body_.end() ? nullptr : found->second;
}

const CodeCache::Script& CodeCache::add_script(Script script) {
  bytes_ += kCacheNodeBytes + script.body.size();
  const ScriptName name = script.name;
  const Script& added = scripts_.try_emplace(name, std::move(script)).first->second;
  by_body_.emplace(added.body, &added);
  return added;
}

std::optional<int> CodeCache::find_library(lua_State* lua, const Definitions& definitions,
                                           std::string_view name) {
  if (codes_ != definitions.of(Defined::library)) {
    for (auto next = libraries_.begin(); next != libraries_.end();) {
      const auto& [library, loaded] = *next++;
      if (definitions.find(Defined::library, library) != loaded.code) erase_library(lua, library);
    }
    codes_ = definitions.of(Defined::library);
  }
  const auto found = libraries_.find(name);
  if (found == libraries_.end()) return std::nullopt;
  return found->second.callbacks;
}

void CodeCache::add_library(std::string_view name, std::string_view code, int callbacks) {
  bytes_ += kCacheNodeBytes + code.size();
  libraries_.emplace(name, Loaded{.code = std::string{code}, .callbacks = callbacks});
}

void CodeCache::erase_library(lua_State* lua, std::string_view name) {
  const auto found = libraries_.find(name);
  if (found == libraries_.end()) return;
  luaL_unref(lua, LUA_REGISTRYINDEX, found->second.callbacks);
  bytes_ -= kCacheNodeBytes + found->second.code.size();
  libraries_.erase(found);
}

}  // namespace proa::kv::scripts
