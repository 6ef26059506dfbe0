#include "kv/scripts/interpreter.hpp"

#include <string>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/scripts/bounded_state.hpp"
#include "kv/scripts/code_cache.hpp"
#include "kv/scripts/compiler.hpp"
#include "kv/scripts/errors.hpp"
#include "kv/scripts/redis_table.hpp"
#include "kv/scripts/sandbox.hpp"
#include "kv/scripts/script_limits.hpp"
#include "kv/scripts/stack.hpp"
#include "kv/sha.hpp"

namespace proa::kv {
namespace scripts {
namespace {

void push_list(lua_State* lua, Args texts) {
  lua_createtable(lua, static_cast<int>(texts.size()), 0);
  for (int at = 0; const std::string_view text : texts) {
    push_text(lua, text);
    lua_rawseti(lua, -2, ++at);
  }
}

Failure failed_in(std::string_view name, const ScriptError& error) {
  return error_reply(error.text + " script: " + std::string{name} +
                     (error.place.empty() ? "" : ", on " + error.place) + ".");
}

}  // namespace
}  // namespace scripts

/// A state of Lua, and all that refers to it.
class Interpreter::Machine {
 public:
  using Script = scripts::CodeCache::Script;

  bool has_ended() const { return state_.has_ended(); }
  std::size_t bytes() const {
    return state_.bytes() + cache_.bytes() + redis_.reply.text.capacity();
  }

  Result<const Script*> compile(Call& call, std::string_view body) {
    if (const Script* const known = cache_.find_script(body)) return known;
    PROA_TRY(const scripts::ScriptFlags flags, scripts::flags_of_script(body));
    PROA_TRY(const int function, compile_chunk(call, body, "@user_script",
                                               "ERR Error compiling script (new function)"));
    return &cache_.add_script(
        {.name = scripts::ScriptName::of(sha1_of(body)).value_or(scripts::ScriptName{}),
         .body = std::string{body},
         .flags = flags,
         .function = function});
  }

  Result<void> run_script(Call& call, const scripts::ScriptName& name, std::string_view body,
                          Input input) {
    const Script* script = cache_.find_script(name);
    if (script == nullptr) {
      PROA_TRY(script, compile(call, body));
    }
    return invoke(call, name.text(), script->flags, [&](lua_State* lua) {
      scripts::push_list(lua, input.keys);
      scripts::push_list(lua, input.arguments);
      set_input(lua);
      lua_rawgeti(lua, LUA_REGISTRYINDEX, script->function);
    });
  }

  Result<scripts::Library> inspect(Call& call, std::string_view code) {
    PROA_TRY(const std::string name, scripts::name_of_library(code));
    PROA_TRY(scripts::Registration loaded, load_library(call, name, code));
    PROA_TRY(prepare(call, [&](lua_State* lua) {
      luaL_unref(lua, LUA_REGISTRYINDEX, loaded.callbacks);
      cache_.erase_library(lua, name);  // its variables begin anew, also if the code is the same
    }));
    if (loaded.functions.empty()) return scripts::error_reply("ERR No functions registered");
    return scripts::Library{name, std::string{code}, std::move(loaded.functions)};
  }

  Result<void> run_function(Call& call, const scripts::Function& function, Input input) {
    PROA_TRY(const int callbacks, callbacks_of(call, function.library));
    return invoke(call, function.name, function.flags, [&](lua_State* lua) {
      clear_input(lua);
      lua_rawgeti(lua, LUA_REGISTRYINDEX, callbacks);
      if (scripts::push_field(lua, 1, to_lower(function.name)) == LUA_TNIL)
        scripts::raise_reply(lua, "ERR this time the library has not registered the function");
      lua_replace(lua, 1);
      scripts::push_list(lua, input.keys);
      scripts::push_list(lua, input.arguments);
    });
  }

 private:
  /// The only way into Lua.
  std::optional<scripts::ScriptError> enter(Call& call, const auto& work) {
    redis_.host = call.host;
    return state_.run(*call.host, [&](lua_State* lua) {
      if (globals_ == LUA_NOREF) {
        redis_.push(lua);
        scripts::open_sandbox(lua, random_);
        globals_ = luaL_ref(lua, LUA_REGISTRYINDEX);
      }
      lua::reset_libraries(lua);
      // Call::random gives the same numbers after each start of a server.
      const auto now = static_cast<std::uint64_t>(call.keys.now().milliseconds);
      random_.bits = Random{call.random.next() ^ now}.next();
      work(lua);
    });
  }

  /// For work that runs no code of a script.
  Result<void> prepare(Call& call, const auto& work) {
    if (auto error = enter(call, work)) return scripts::error_reply(std::move(error->text));
    return {};
  }

  /// Returns the place of the function in the registry.
  Result<int> compile_chunk(Call& call, std::string_view code, const char* name,
                            std::string_view error) {
    int function = LUA_NOREF;
    PROA_TRY(prepare(call, [&](lua_State* lua) {
      if (!scripts::push_compiled(lua, scripts::without_shebang(code), name))
        scripts::raise_reply(lua,
                             std::string{error}.append(": ").append(scripts::text_at(lua, -1)));
      function = luaL_ref(lua, LUA_REGISTRYINDEX);
    }));
    return function;
  }

  /// Pops the globals KEYS and ARGV.
  void set_input(lua_State* lua) const {
    lua_rawgeti(lua, LUA_REGISTRYINDEX, globals_);
    lua_insert(lua, -3);
    lua_setfield(lua, -3, "ARGV");
    lua_setfield(lua, -2, "KEYS");
    lua_pop(lua, 1);
  }

  void clear_input(lua_State* lua) const {
    lua_pushnil(lua);
    lua_pushnil(lua);
    set_input(lua);
  }

  /// `push_call` pushes a function and its arguments.
  Result<void> invoke(Call& call, std::string_view name, scripts::ScriptFlags flags,
                      const auto& push_call) {
    scripts::InnerCommands commands{call, flags, rights_};
    PROA_TRY(commands.check_start());
    redis_.commands = &commands;
    const auto error = enter(call, [&](lua_State* lua) {
      push_call(lua);
      lua_call(lua, lua_gettop(lua) - 1, 1);
      const Protocol of_client = call.reply.is_resp3() ? Protocol::resp3 : Protocol::resp2;
      scripts::write_reply(lua, {of_client, commands.protocol()}, redis_.empty_reply());
    });
    redis_.commands = nullptr;
    if (error) return scripts::failed_in(name, *error);
    call.reply.raw(redis_.reply.text);
    return {};
  }

  Result<scripts::Registration> load_library(Call& call, std::string_view name,
                                             std::string_view code) {
    PROA_TRY(const int chunk,
             compile_chunk(call, code, "@user_function", "ERR Error compiling function"));
    scripts::Registration loaded{.library = name};
    redis_.registration = &loaded;
    const auto error = enter(call, [&](lua_State* lua) {
      clear_input(lua);
      lua_newtable(lua);
      loaded.callbacks = luaL_ref(lua, LUA_REGISTRYINDEX);
      lua_rawgeti(lua, LUA_REGISTRYINDEX, chunk);
      luaL_unref(lua, LUA_REGISTRYINDEX, chunk);
      lua_call(lua, 0, 0);
    });
    redis_.registration = nullptr;
    if (!error) return loaded;
    if (has_ended()) return scripts::error_reply(error->text);
    PROA_TRY(prepare(
        call, [&](lua_State* lua) { luaL_unref(lua, LUA_REGISTRYINDEX, loaded.callbacks); }));
    return scripts::error_reply("ERR Error registering functions: " + error->text);
  }

  Result<int> callbacks_of(Call& call, std::string_view library) {
    const Definitions& definitions = call.keys.definitions();
    std::optional<int> known;
    PROA_TRY(prepare(
        call, [&](lua_State* lua) { known = cache_.find_library(lua, definitions, library); }));
    if (known) return *known;
    const std::string_view code = definitions.find(Defined::library, library).value_or("");
    PROA_TRY(const scripts::Registration loaded, load_library(call, library, code));
    cache_.add_library(library, code, loaded.callbacks);
    return loaded.callbacks;
  }

  ScriptRights rights_ = {};
  scripts::RandomState random_ = {};
  scripts::RedisTable redis_ = {};
  scripts::CodeCache cache_ = {};
  scripts::BoundedState state_ = {};
  int globals_ = LUA_NOREF;  ///< in the registry: the table that scripts can only read
};

Interpreter::Interpreter() = default;
Interpreter::~Interpreter() = default;
Interpreter::Interpreter(Interpreter&&) noexcept = default;
Interpreter& Interpreter::operator=(Interpreter&&) noexcept = default;

template <class Work>
auto Interpreter::with_machine(Call& call, const Work& work) {
  if (!machine_) machine_ = std::make_unique<Machine>();
  auto result = work(*machine_);
  if (machine_->has_ended()) call.host->undo();
  if (machine_->has_ended() || machine_->bytes() > scripts::kKeptBytesMax) machine_.reset();
  return result;
}

Result<scripts::ScriptName> Interpreter::compile(Call& call, std::string_view body) {
  return with_machine(call, [&](Machine& machine) -> Result<scripts::ScriptName> {
    PROA_TRY(const Machine::Script* const script, machine.compile(call, body));
    return script->name;
  });
}

Result<scripts::Library> Interpreter::inspect(Call& call, std::string_view code) {
  return with_machine(call, [&](Machine& machine) { return machine.inspect(call, code); });
}

Result<void> Interpreter::run_script(Call& call, const scripts::ScriptName& name,
                                     std::string_view body, Input input) {
  return with_machine(
      call, [&](Machine& machine) { return machine.run_script(call, name, body, input); });
}

Result<void> Interpreter::run_function(Call& call, const scripts::Function& function, Input input) {
  return with_machine(
      call, [&](Machine& machine) { return machine.run_function(call, function, input); });
}

}  // namespace proa::kv
