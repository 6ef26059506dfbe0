#include <algorithm>
#include <cstddef>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "kv/lua/functions.hpp"
#include "kv/lua/matcher.hpp"
#include "kv/lua/work.hpp"

// The functions of `string` that search. The others take one pass over their arguments or result.

namespace proa::kv::lua {
namespace {

void push_offset(lua_State* state, std::size_t offset) {
  lua_pushinteger(state, static_cast<lua_Integer>(offset));
}

/// The offset for the position in the third argument, which counts from the end if negative.
std::size_t search_start(lua_State* state, std::string_view subject) {
  const auto size = static_cast<lua_Integer>(subject.size());
  const lua_Integer position = luaL_optinteger(state, 3, 1);
  return static_cast<std::size_t>(
      std::clamp<lua_Integer>(position < 0 ? size + position : position - 1, 0, size));
}

bool remove_anchor(std::string_view& pattern) {
  if (!pattern.starts_with('^')) return false;
  pattern.remove_prefix(1);
  return true;
}

/// memmem takes linear time, which string_view::find does not.
std::optional<Matcher::Match> find_plain(Work& work, std::string_view subject,
                                         std::string_view wanted, std::size_t from) {
  const std::size_t step = std::max<std::size_t>(wanted.size(), 16384);
  for (; from + wanted.size() <= subject.size(); from += step) {
    const std::string_view part = subject.substr(from, step + wanted.size());
    const auto* const found =
        static_cast<const char*>(memmem(part.data(), part.size(), wanted.data(), wanted.size()));
    if (found != nullptr) {
      const auto begin = static_cast<std::size_t>(found - subject.data());
      work.count(begin - from + wanted.size());
      return Matcher::Match{.begin = begin, .end = begin + wanted.size()};
    }
    work.count(part.size());
  }
  return std::nullopt;
}

int push_no_match(lua_State* state) {
  lua_pushnil(state);
  return 1;
}

int push_positions(lua_State* state, const Matcher::Match& match) {
  push_offset(state, match.begin + 1);
  push_offset(state, match.end);
  return 2;
}

int string_find(lua_State* state) {
  const std::string_view subject = string_at(state, 1);
  std::string_view pattern = string_at(state, 2);
  const std::size_t from = search_start(state, subject);
  Work work{state};
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): a pattern ends at a zero byte
  if (lua_toboolean(state, 4) != 0 || std::strpbrk(pattern.data(), "$%(*+-.?[^") == nullptr) {
    const auto match = find_plain(work, subject, pattern, from);
    return match ? push_positions(state, *match) : push_no_match(state);
  }
  const bool is_anchored = remove_anchor(pattern);
  Matcher matcher{work, pattern, subject};
  const auto match = matcher.find(from, is_anchored);
  if (!match) return push_no_match(state);
  const int count = push_positions(state, *match);
  return matcher.capture_count() == 0 ? count : count + matcher.push_captures();
}

int string_match(lua_State* state) {
  const std::string_view subject = string_at(state, 1);
  std::string_view pattern = string_at(state, 2);
  const std::size_t from = search_start(state, subject);
  const bool is_anchored = remove_anchor(pattern);
  Work work{state};
  Matcher matcher{work, pattern, subject};
  return matcher.find(from, is_anchored) ? matcher.push_captures() : push_no_match(state);
}

/// Where the search goes on after a match.
std::size_t offset_after(const Matcher::Match& match) {
  return std::max(match.end, match.begin + 1);
}

/// The upvalues after the Context are subject, pattern and offset.
int string_next_match(lua_State* state) {
  Work work{state};
  Matcher matcher{work, string_at(state, lua_upvalueindex(3)),
                  string_at(state, lua_upvalueindex(2))};
  const auto from = static_cast<std::size_t>(lua_tointeger(state, lua_upvalueindex(4)));
  const auto match = matcher.find(from, /*is_anchored=*/false);
  if (!match) return 0;
  push_offset(state, offset_after(*match));
  lua_replace(state, lua_upvalueindex(4));
  return matcher.push_captures();
}

int string_gmatch(lua_State* state) {
  luaL_checkstring(state, 1);
  luaL_checkstring(state, 2);
  lua_settop(state, 2);
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  push_offset(state, 0);
  lua_pushcclosure(state, string_next_match, 4);
  return 1;
}

/// Appends the string or number on top of the stack, and pops it.
void append_top(Work& work, std::pmr::string& out) {
  const std::string_view text = string_at(work.state(), -1);
  work.count(Work::kStepsPerValue + text.size());
  out += text;
  lua_pop(work.state(), 1);
}

/// For a string in the third argument of gsub.
void append_filled_in(Work& work, const Matcher& matcher, std::string_view whole,
                      std::pmr::string& out) {
  const std::string_view text = string_at(work.state(), 3);
  for (std::size_t at = 0; at < text.size(); ++at) {
    work.count(1);
    const bool is_escape = text[at] == '%';
    if (is_escape) ++at;
    const char byte = at < text.size() ? text[at] : '\0';
    if (!is_escape || byte < '0' || byte > '9') {
      out += byte;
    } else if (byte == '0') {
      work.count(whole.size());
      out += whole;
    } else {
      matcher.push_capture(static_cast<std::size_t>(byte - '1'));
      append_top(work, out);
    }
  }
}

/// For a function or table in the third argument of gsub.
void append_looked_up(Work& work, const Matcher& matcher, std::string_view whole,
                      std::pmr::string& out) {
  lua_State* const state = work.state();
  work.check();  // a function in C, also as __index, runs no hook
  if (lua_isfunction(state, 3)) {
    lua_pushvalue(state, 3);
    lua_call(state, matcher.push_captures(), 1);
  } else {
    matcher.push_capture(0);
    lua_gettable(state, 3);
  }
  if (lua_toboolean(state, -1) == 0) {
    out += whole;
    return lua_pop(state, 1);
  }
  if (lua_isstring(state, -1) == 0)
    raise_error(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  append_top(work, out);
}

int string_gsub(lua_State* state) {
  const std::string_view subject = string_at(state, 1);
  std::string_view pattern = string_at(state, 2);
  const lua_Integer count_max =
      luaL_optinteger(state, 4, static_cast<lua_Integer>(subject.size()) + 1);
  const bool is_text = lua_isstring(state, 3) != 0;
  luaL_argcheck(state, is_text || lua_isfunction(state, 3) || lua_istable(state, 3), 3,
                "string/function/table expected");
  const bool is_anchored = remove_anchor(pattern);
  Work work{state};
  Matcher matcher{work, pattern, subject};
  std::pmr::string out{&work};
  std::size_t copied = 0;
  lua_Integer count = 0;
  for (std::size_t from = 0; count < count_max && (count == 0 || !is_anchored); ++count) {
    const auto match = matcher.find(from, is_anchored);
    if (!match) break;
    out += subject.substr(copied, match->begin - copied);
    const std::string_view whole = subject.substr(match->begin, match->end - match->begin);
    (is_text ? append_filled_in : append_looked_up)(work, matcher, whole, out);
    copied = match->end;
    from = offset_after(*match);
  }
  work.count(subject.size() - copied);
  out += subject.substr(copied);
  push_string(state, out);
  lua_pushinteger(state, count);
  return 2;
}

}  // namespace

void fill_string(lua_State* state) {
  set_functions(state, {{"find", string_find},
                        {"match", string_match},
                        {"gmatch", string_gmatch},
                        {"gfind", string_gmatch},
                        {"gsub", string_gsub}});
}

}  // namespace proa::kv::lua
