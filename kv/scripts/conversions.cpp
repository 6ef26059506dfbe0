#include "kv/scripts/conversions.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

#include "kv/floating.hpp"
#include "kv/integer.hpp"
#include "kv/scripts/bounded_state.hpp"
#include "kv/scripts/errors.hpp"
#include "kv/scripts/script_limits.hpp"
#include "kv/scripts/stack.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::size_t kElementsPerCheck = 4096;
constexpr int kSlotsPerLevel = 8;
constexpr std::size_t kFormatBytes = 3;  ///< of a verbatim string
constexpr std::size_t kNumberBytesMax = 32;

/// Checks the limits of the script once in a while.
class ElementCounter {
 public:
  void count(lua_State* lua) {
    if (++elements_ % kElementsPerCheck == 0) BoundedState::of(lua).check(lua);
  }

 private:
  std::size_t elements_ = 0;
};

class ReplyPusher {
 public:
  ReplyPusher(lua_State* lua, std::string_view resp) : lua_(lua), rest_(resp) {}

  void push() {
    elements_.count(lua_);
    const char type = rest_.front();
    const std::string_view line = take(rest_.find('\r')).substr(1);
    switch (type) {
      case '+':
        return push_wrapped(line, "ok");
      case '-':
        return push_wrapped(line, "err");
      case '_':
        return lua_pushnil(lua_);
      case ',':
        lua_pushnumber(lua_, parse_double(line).value_or(std::numeric_limits<double>::quiet_NaN()));
        return wrap_in_table(lua_, "double");
      default:
        return push_counted(type, parse_integer(line).value_or(0));
    }
  }

 private:
  /// Also passes the end of the line.
  std::string_view take(std::size_t bytes) {
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes + 2);
    return taken;
  }

  void push_wrapped(std::string_view text, const char* field) {
    push_text(lua_, text);
    wrap_in_table(lua_, field);
  }

  void push_counted(char type, std::int64_t count) {
    if (type == ':') return lua_pushnumber(lua_, static_cast<double>(count));
    if (count < 0) return lua_pushboolean(lua_, 0);
    if (type == '$') return push_text(lua_, take(static_cast<std::size_t>(count)));
    luaL_checkstack(lua_, kSlotsPerLevel, nullptr);
    if (type == '=') return push_verbatim(take(static_cast<std::size_t>(count)));
    if (type == '%' || type == '~') return push_keyed(type == '%', count);
    lua_createtable(lua_, static_cast<int>(count), 0);
    for (int at = 1; at <= count; ++at) {
      push();
      lua_rawseti(lua_, -2, at);
    }
  }

  void push_verbatim(std::string_view text) {
    push_wrapped(text.substr(0, kFormatBytes), "format");
    push_text(lua_, text.substr(kFormatBytes + 1));
    lua_setfield(lua_, -2, "string");
    wrap_in_table(lua_, "verbatim_string");
  }

  void push_keyed(bool is_map, std::int64_t count) {
    lua_newtable(lua_);
    for (; count > 0; --count) {
      push();
      is_map ? push() : lua_pushboolean(lua_, 1);
      lua_rawset(lua_, -3);
    }
    wrap_in_table(lua_, is_map ? "map" : "set");
  }

  lua_State* lua_;
  std::string_view rest_;
  ElementCounter elements_ = {};
};

/// What x86 gives, on every processor.
std::int64_t truncated(double number) {
  return std::abs(number) < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

class ValueWriter {
 public:
  ValueWriter(lua_State* lua, Protocols protocols, ReplyBytes& into)
      : lua_(lua), protocols_(protocols), text_(into.text), out_(protocols.of_client, &into) {}

  /// Writes the value on top, and pops it.
  void write() {
    elements_.count(lua_);
    const int value = lua_gettop(lua_);
    switch (lua_type(lua_, value)) {
      case LUA_TSTRING:
        out_.bulk(top_text());
        break;
      case LUA_TNUMBER:
        out_.integer(truncated(lua_tonumber(lua_, value)));
        break;
      case LUA_TBOOLEAN:
        write_boolean(lua_toboolean(lua_, value) != 0);
        break;
      case LUA_TTABLE:
        if (++depth_ > kReplyDepthMax) end_too_deep();
        luaL_checkstack(lua_, kSlotsPerLevel, nullptr);
        write_table(value);
        --depth_;
        break;
      default:
        out_.nil();
    }
    check_room(0);
    lua_settop(lua_, value - 1);
  }

 private:
  [[noreturn]] void end_too_deep() {
    BoundedState::of(lua_).end(lua_,
                               ended_because("its reply contains itself, or has more than " +
                                             std::to_string(kReplyDepthMax) + " levels of tables"));
  }

  void check_room(std::size_t bytes) {
    if (text_.size() + bytes <= kReplyBytesMax) return;
    BoundedState::of(lua_).end(
        lua_, ended_because("its reply is longer than " + std::to_string(kReplyBytesMax >> 20) +
                            " MiB; return less at a time"));
  }

  std::string_view top_text() {
    const std::string_view text = text_at(lua_, -1);
    check_room(text.size());
    return text;
  }

  std::string top_line() {
    std::string line{top_text()};
    std::ranges::replace_if(line, [](char byte) { return byte == '\r' || byte == '\n'; }, ' ');
    return line;
  }

  /// If so, the field stays on top.
  bool has(int table, std::string_view field, int type) {
    if (push_field(lua_, table, field) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  void write_boolean(bool value) {
    if (protocols_.of_script == Protocol::resp2) return value ? out_.integer(1) : out_.nil();
    if (!out_.is_resp3()) return out_.integer(value ? 1 : 0);
    text_.append(value ? "#t\r\n" : "#f\r\n");
  }

  void write_table(int table) {
    if (has(table, "err", LUA_TSTRING)) return out_.error(top_text());
    if (has(table, "ok", LUA_TSTRING)) return out_.simple(top_line());
    if (has(table, "double", LUA_TNUMBER)) return out_.number(lua_tonumber(lua_, -1));
    if (has(table, "big_number", LUA_TSTRING)) return write_big_number();
    if (has(table, "verbatim_string", LUA_TTABLE) && has(table + 1, "format", LUA_TSTRING) &&
        has(table + 1, "string", LUA_TSTRING)) {
      return write_verbatim();
    }
    lua_settop(lua_, table);
    if (has(table, "map", LUA_TTABLE)) return write_keyed(table + 1, true);
    if (has(table, "set", LUA_TTABLE)) return write_keyed(table + 1, false);
    write_array(table);
  }

  void write_big_number() {
    if (!out_.is_resp3()) return out_.bulk(top_line());
    text_.append("(").append(top_line()).append("\r\n");
  }

  void write_verbatim() {
    const std::string_view text = top_text();
    if (!out_.is_resp3()) return out_.bulk(text);
    std::string format{text_at(lua_, -2).substr(0, kFormatBytes)};
    format.resize(kFormatBytes, ' ');
    text_.append("=").append(std::to_string(kFormatBytes + 1 + text.size())).append("\r\n");
    text_.append(format).append(":").append(text).append("\r\n");
  }

  void write_keyed(int table, bool is_map) {
    std::uint64_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, table) != 0; lua_pop(lua_, 1), ++count)
      elements_.count(lua_);
    BoundedState::of(lua_).check(lua_);  // lua_next may have passed many empty slots
    is_map ? out_.map(count) : out_.set(count);
    for (lua_pushnil(lua_); lua_next(lua_, table) != 0;) {
      lua_pushvalue(lua_, -2);
      write();
      is_map ? write() : lua_pop(lua_, 1);
    }
  }

  /// It ends before the first nil.
  void write_array(int table) {
    int count = 0;
    for (;; ++count) {
      elements_.count(lua_);
      lua_rawgeti(lua_, table, count + 1);
      const bool is_end = lua_isnil(lua_, -1);
      lua_pop(lua_, 1);
      if (is_end) break;
    }
    out_.array(static_cast<std::uint64_t>(count));
    for (int at = 1; at <= count; ++at) {
      lua_rawgeti(lua_, table, at);
      write();
    }
  }

  lua_State* lua_;
  Protocols protocols_;
  std::string& text_;
  ReplyWriter out_;
  std::size_t depth_ = 0;
  ElementCounter elements_ = {};
};

/// Lua's own text of a number has only 14 digits.
std::string_view write_number(double number, char* into) {
  if (std::abs(number) <= 0x1p62 && number == std::trunc(number))
    return {into, std::to_chars(into, into + kNumberBytesMax, truncated(number)).ptr};
  return {into, std::ranges::copy(text_of_double(number), into).out};
}

}  // namespace

void push_reply(lua_State* lua, std::string_view resp) { ReplyPusher{lua, resp}.push(); }

void write_reply(lua_State* lua, Protocols protocols, ReplyBytes& into) {
  ValueWriter{lua, protocols, into}.write();
}

std::string_view Arguments::read(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return "ERR Please specify at least one argument for this redis lib call";
  args_.clear();
  numbers_.resize(std::max(numbers_.size(), static_cast<std::size_t>(count) * kNumberBytesMax));
  for (int at = 1; at <= count; ++at) {
    const int type = lua_type(lua, at);
    if (type != LUA_TSTRING && type != LUA_TNUMBER)
      return "ERR Lua redis lib command arguments must be strings or integers";
    char* const room = &numbers_[args_.size() * kNumberBytesMax];
    args_.push_back(type == LUA_TSTRING ? text_at(lua, at)
                                        : write_number(lua_tonumber(lua, at), room));
  }
  return {};
}

}  // namespace proa::kv::scripts
