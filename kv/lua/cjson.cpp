#include <array>
#include <climits>
#include <new>

#include "kv/lua/functions.hpp"
#include "kv/lua/json.hpp"
#include "kv/lua/work.hpp"

// The table `cjson`. The second upvalue of each function holds the settings.

namespace proa::kv::lua {
namespace {

constexpr const char* kJsonSettingsKey = "proa.cjson";  // in the registry

JsonSettings& json_settings(lua_State* state) {
  return *static_cast<JsonSettings*>(lua_touserdata(state, lua_upvalueindex(2)));
}

int cjson_encode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  Work work{state};
  write_json(work, json_settings(state));
  return 1;
}

int cjson_decode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  Work work{state};
  read_json(work, json_settings(state), string_at(state, 1));
  return 1;
}

void take_setting_arguments(lua_State* state, int count) {
  luaL_argcheck(state, lua_gettop(state) <= count, count + 1, "found too many arguments");
  lua_settop(state, count);
}

/// Takes the argument unless it is nil, and pushes the setting.
void exchange_number(lua_State* state, int argument, int& setting, int min, int max) {
  const lua_Integer value = luaL_optinteger(state, argument, setting);
  if (value < min || value > max)
    luaL_argerror(state, 1, lua_pushfstring(state, "expected integer between %d and %d", min, max));
  setting = static_cast<int>(value);
  lua_pushinteger(state, setting);
}

/// The same for the first argument, which may be `null` if that is the `last` choice.
void exchange_switch(lua_State* state, JsonSwitch& setting, JsonSwitch last) {
  const std::array<const char*, 4> names = {"off", "on",
                                            last == JsonSwitch::null ? "null" : nullptr, nullptr};
  if (lua_isboolean(state, 1)) {
    setting = lua_toboolean(state, 1) != 0 ? JsonSwitch::on : JsonSwitch::off;
  } else if (!lua_isnil(state, 1)) {
    setting = static_cast<JsonSwitch>(luaL_checkoption(state, 1, nullptr, names.data()));
  }
  if (setting == JsonSwitch::null) return push_string(state, "null");
  lua_pushboolean(state, setting == JsonSwitch::on ? 1 : 0);
}

template <int JsonSettings::* kSetting, int kMax = INT_MAX>
int cjson_number_setting(lua_State* state) {
  take_setting_arguments(state, 1);
  exchange_number(state, 1, json_settings(state).*kSetting, 1, kMax);
  return 1;
}

template <JsonSwitch JsonSettings::* kSetting, JsonSwitch kLast = JsonSwitch::on>
int cjson_switch_setting(lua_State* state) {
  take_setting_arguments(state, 1);
  exchange_switch(state, json_settings(state).*kSetting, kLast);
  return 1;
}

int cjson_encode_sparse_array(lua_State* state) {
  take_setting_arguments(state, 3);
  JsonSettings& settings = json_settings(state);
  exchange_switch(state, settings.encode_sparse_as_object, JsonSwitch::on);
  exchange_number(state, 2, settings.encode_sparse_ratio, 0, INT_MAX);
  exchange_number(state, 3, settings.encode_sparse_safe, 0, INT_MAX);
  return 3;
}

int cjson_new(lua_State* state);

/// Fills the table on top of the stack, and pushes its settings.
void fill_with_own_settings(lua_State* state) {
  using S = JsonSettings;
  lua_pushvalue(state, -2);
  new (lua_newuserdata(state, sizeof(S))) S{};
  lua_pushvalue(state, -3);
  set_functions(
      state,
      {{"encode", cjson_encode},
       {"decode", cjson_decode},
       {"new", cjson_new},
       {"encode_sparse_array", cjson_encode_sparse_array},
       {"encode_max_depth", cjson_number_setting<&S::encode_max_depth>},
       {"encode_number_precision", cjson_number_setting<&S::encode_number_precision, 14>},
       {"encode_keep_buffer", cjson_switch_setting<&S::encode_keep_buffer>},
       {"encode_invalid_numbers",
        cjson_switch_setting<&S::encode_invalid_numbers, JsonSwitch::null>},
       {"decode_max_depth", cjson_number_setting<&S::decode_max_depth>},
       {"decode_invalid_numbers", cjson_switch_setting<&S::decode_invalid_numbers>},
       {"decode_array_with_array_mt", cjson_switch_setting<&S::decode_array_with_array_mt>}},
      2);
  lua_pushlightuserdata(state, nullptr);
  lua_setfield(state, -2, "null");
  push_string(state, "cjson");
  lua_setfield(state, -2, "_NAME");
  push_string(state, "2.1.0");
  lua_setfield(state, -2, "_VERSION");
  lua_pop(state, 1);
  lua_remove(state, -2);
}

int cjson_new(lua_State* state) {
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_newtable(state);
  fill_with_own_settings(state);
  lua_pop(state, 1);
  return 1;
}

}  // namespace

void fill_cjson(lua_State* state) {
  fill_with_own_settings(state);
  lua_setfield(state, LUA_REGISTRYINDEX, kJsonSettingsKey);
}

void reset_cjson(lua_State* state) {
  lua_getfield(state, LUA_REGISTRYINDEX, kJsonSettingsKey);
  *static_cast<JsonSettings*>(lua_touserdata(state, -1)) = {};
  lua_pop(state, 1);
}

}  // namespace proa::kv::lua
