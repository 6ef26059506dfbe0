#include "kv/scripts/redis_table.hpp"

#include <array>
#include <string>
#include <utility>

#include "kv/redis_version.hpp"
#include "kv/scripts/bounded_state.hpp"
#include "kv/scripts/stack.hpp"
#include "kv/sha.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::size_t kLoggedBytesMax = 4096;
constexpr std::array kLogLevels = {LogLevel::trace, LogLevel::debug, LogLevel::info,
                                   LogLevel::warn};
constexpr int kReplicateAll = 3;

InnerCommands& commands_of(lua_State* lua) {
  InnerCommands* const commands = context_of<RedisTable>(lua).commands;
  if (commands == nullptr) raise_reply(lua, "ERR a library cannot use commands while it loads");
  return *commands;
}

/// Pushes the reply. False: it is an error.
bool run_inner_command(lua_State* lua) {
  auto& table = context_of<RedisTable>(lua);
  InnerCommands& commands = commands_of(lua);
  BoundedState& state = BoundedState::of(lua);
  state.check_depth(lua);
  ReplyBytes& reply = table.empty_reply();
  if (const std::string_view error = table.arguments.read(lua); !error.empty()) {
    ReplyWriter{Protocol::resp2, &reply}.error(error);
  } else {
    commands.run(table.arguments.args(), reply);
  }
  state.check(lua);
  if (!reply.inserted.empty()) {
    if (reply.size() > state.bytes_left()) state.exceed_memory(lua);
    reply = {.text = reply.joined()};
  }
  push_reply(lua, reply.text);
  return !reply.text.starts_with('-');
}

int redis_call(lua_State* lua) { return run_inner_command(lua) ? 1 : lua_error(lua); }

int redis_pcall(lua_State* lua) {
  run_inner_command(lua);
  return 1;
}

int redis_acl_check_cmd(lua_State* lua) {
  Arguments& arguments = context_of<RedisTable>(lua).arguments;
  if (const std::string_view error = arguments.read(lua); !error.empty()) raise_reply(lua, error);
  const Result<bool> is_permitted = commands_of(lua).is_permitted(arguments.args());
  if (!is_permitted) raise_reply(lua, is_permitted.error().detail);
  lua_pushboolean(lua, *is_permitted ? 1 : 0);
  return 1;
}

/// If not, it pushes an error to be returned.
bool has_one_string(lua_State* lua) {
  if (lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING) return true;
  push_text(lua, "ERR wrong number or type of arguments");
  wrap_in_table(lua, "err");
  return false;
}

int redis_status_reply(lua_State* lua) {
  if (has_one_string(lua)) wrap_in_table(lua, "ok");
  return 1;
}

/// The first word is the code of the error, if others follow it.
int redis_error_reply(lua_State* lua) {
  if (!has_one_string(lua)) return 1;
  std::string_view text = text_at(lua, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  push_text(lua, text.contains(' ') ? "" : "ERR ");
  push_text(lua, text.substr(0, text.find_last_not_of("\r\n") + 1));
  lua_concat(lua, 2);
  wrap_in_table(lua, "err");
  return 1;
}

int redis_sha1hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_reply(lua, "ERR wrong number of arguments");
  push_text(lua, sha1_of(text_at(lua, 1)));
  return 1;
}

int redis_log(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 2) raise_reply(lua, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0)
    raise_reply(lua, "ERR First argument must be a number (log level).");
  const auto level = static_cast<std::size_t>(lua_tointeger(lua, 1));
  if (level >= kLogLevels.size()) raise_reply(lua, "ERR Invalid log level.");
  std::string text;
  for (int at = 2; at <= count && text.size() < kLoggedBytesMax; ++at) {
    if (lua_isstring(lua, at) == 0) continue;
    text.append(text.empty() ? "" : " ");
    text.append(text_at(lua, at).substr(0, kLoggedBytesMax - text.size()));
  }
  context_of<RedisTable>(lua).host->log(kLogLevels[level], text);
  return 0;
}

int redis_setresp(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_reply(lua, "ERR redis.setresp() requires one argument.");
  const lua_Integer version = lua_tointeger(lua, 1);
  if (version != 2 && version != 3) raise_reply(lua, "ERR RESP version must be 2 or 3.");
  commands_of(lua).set_protocol(static_cast<Protocol>(version));
  return 0;
}

/// It has no effect: a write exists only once it is in the log, and so on all servers.
int redis_set_repl(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_reply(lua, "ERR redis.set_repl() requires one argument.");
  if (const lua_Integer flags = lua_tointeger(lua, 1); flags < 0 || flags > kReplicateAll) {
    raise_reply(
        lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  }
  return 0;
}

int redis_register_function(lua_State* lua) {
  Registration* const registration = context_of<RedisTable>(lua).registration;
  if (registration == nullptr)
    raise_reply(lua, "ERR redis.register_function can only be called on FUNCTION LOAD command");
  registration->add(lua);
  return 0;
}

template <int kValue>
int return_boolean(lua_State* lua) {
  lua_pushboolean(lua, kValue);
  return 1;
}

constexpr auto kRedisFunctions =
    std::to_array<luaL_Reg>({{"call", redis_call},
                             {"pcall", redis_pcall},
                             {"acl_check_cmd", redis_acl_check_cmd},
                             {"status_reply", redis_status_reply},
                             {"error_reply", redis_error_reply},
                             {"sha1hex", redis_sha1hex},
                             {"log", redis_log},
                             {"setresp", redis_setresp},
                             {"set_repl", redis_set_repl},
                             {"register_function", redis_register_function},
                             {"replicate_commands", return_boolean<1>},
                             {"breakpoint", return_boolean<0>},
                             {"debug", [](lua_State*) { return 0; }}});

constexpr auto kRedisNumbers =
    std::to_array<std::pair<const char*, int>>({{"LOG_DEBUG", 0},
                                                {"LOG_VERBOSE", 1},
                                                {"LOG_NOTICE", 2},
                                                {"LOG_WARNING", 3},
                                                {"REPL_NONE", 0},
                                                {"REPL_AOF", 1},
                                                {"REPL_SLAVE", 2},
                                                {"REPL_REPLICA", 2},
                                                {"REPL_ALL", kReplicateAll},
                                                {"REDIS_VERSION_NUM", kRedisVersionNumber}});

}  // namespace

void RedisTable::push(lua_State* lua) {
  lua_newtable(lua);
  set_functions(lua, kRedisFunctions, this);
  for (const auto& [name, number] : kRedisNumbers) {
    lua_pushinteger(lua, number);
    lua_setfield(lua, -2, name);
  }
  push_text(lua, kRedisVersion);
  lua_setfield(lua, -2, "REDIS_VERSION");
}

ReplyBytes& RedisTable::empty_reply() {
  reply.text.clear();
  reply.inserted.clear();
  return reply;
}

}  // namespace proa::kv::scripts
