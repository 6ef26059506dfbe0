#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kv/lua/array_shape.hpp"
#include "kv/lua/json.hpp"

namespace proa::kv::lua {
namespace {

/// Bytes above 127 pass unchanged, whether they are UTF-8 or not.
bool needs_json_escape(char byte) {
  return static_cast<unsigned char>(byte) < ' ' || byte == '"' || byte == '\\' || byte == '/' ||
         byte == '\x7f';
}

/// Each function writes the value on top of the stack, and leaves it there.
class JsonWriter {
 public:
  JsonWriter(Work& work, const JsonSettings& settings)
      : work_(work), state_(work.state()), settings_(settings), text_(&work) {
    text_.reserve(kFirstBufferBytes);
  }

  std::string_view text() const { return text_; }

  void write_value(int depth) {
    work_.count(Work::kStepsPerValue);
    const int type = lua_type(state_, -1);
    if (type == LUA_TSTRING) return write_string(string_at(state_, -1));
    if (type == LUA_TNUMBER) return write_number(lua_tonumber(state_, -1));
    if (type == LUA_TTABLE) return write_table(depth + 1);
    if (type == LUA_TBOOLEAN) {
      text_ += lua_toboolean(state_, -1) != 0 ? "true" : "false";
    } else if (type == LUA_TNIL ||
               (type == LUA_TLIGHTUSERDATA && lua_touserdata(state_, -1) == nullptr)) {
      text_ += "null";
    } else {
      refuse(type, "type not supported");
    }
  }

 private:
  [[noreturn]] void refuse(int type, const char* reason) const {
    raise_error(state_, "Cannot serialise %s: %s", lua_typename(state_, type), reason);
  }

  void write_string(std::string_view rest) {
    text_ += '"';
    while (true) {
      const std::string_view plain{rest.begin(), std::ranges::find_if(rest, needs_json_escape)};
      work_.count(plain.size() + 4);
      text_ += plain;
      if (plain.size() == rest.size()) break;
      write_escape(rest[plain.size()]);
      rest.remove_prefix(plain.size() + 1);
    }
    text_ += '"';
  }

  void write_escape(char byte) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    text_ += '\\';
    if (const std::size_t at = kJsonEscapedBytes.find(byte); at != std::string_view::npos) {
      text_ += kJsonEscapeLetters[at];
      return;
    }
    const auto code = static_cast<unsigned char>(byte);
    text_ += {'u', '0', '0', kDigits[code / 16U], kDigits[code % 16U]};
  }

  void write_number(double number) {
    if (!std::isfinite(number)) {
      const JsonSwitch invalid = settings_.encode_invalid_numbers;
      if (invalid == JsonSwitch::off) refuse(LUA_TNUMBER, "must not be NaN or Inf");
      if (invalid == JsonSwitch::null || std::isnan(number)) {
        text_ += invalid == JsonSwitch::null ? "null" : "nan";
        return;
      }
    }
    std::array<char, 32> digits = {};
    char* const first = digits.data();
    char* const last = first + digits.size();
    const int precision = settings_.encode_number_precision;
    // The first way gives the same text, several times as fast.
    const bool is_count =
        precision == 14 && !std::signbit(number) && number < 1e14 && number == std::floor(number);
    const auto result =
        is_count ? std::to_chars(first, last, static_cast<std::int64_t>(number))
                 : std::to_chars(first, last, number, std::chars_format::general, precision);
    text_ += std::string_view{first, result.ptr};
  }

  void write_table(int depth) {
    if (depth > std::min(settings_.encode_max_depth, kDataDepthMax) ||
        lua_checkstack(state_, 4) == 0)
      raise_error(state_, "Cannot serialise, excessive nesting (%d)", depth);
    const std::optional<int> length = array_length();
    if (!length) return write_object(depth);
    text_ += '[';
    for (int i = 0; i < *length; ++i) {
      if (i > 0) text_ += ',';
      lua_rawgeti(state_, -1, i + 1);
      write_value(depth);
      lua_pop(state_, 1);
    }
    text_ += ']';
  }

  void write_object(int depth) {
    text_ += '{';
    lua_pushnil(state_);
    for (bool is_first = true; lua_next(state_, -2) != 0; is_first = false) {
      if (!is_first) text_ += ',';
      const int type = lua_type(state_, -2);
      if (type == LUA_TSTRING) {
        write_string(string_at(state_, -2));
      } else if (type == LUA_TNUMBER) {
        text_ += '"';
        write_number(lua_tonumber(state_, -2));
        text_ += '"';
      } else {
        refuse(type, "table key must be a number or string");
      }
      text_ += ':';
      write_value(depth);
      lua_pop(state_, 1);
    }
    text_ += '}';
  }

  bool has_array_mark() {
    if (lua_getmetatable(state_, -1) == 0) return false;
    lua_pushstring(state_, kJsonArrayMark);
    lua_rawget(state_, -2);
    const bool is_marked = lua_toboolean(state_, -1) != 0;
    lua_pop(state_, 2);
    return is_marked;
  }

  /// Nothing if the table is written as an object.
  std::optional<int> array_length() {
    if (has_array_mark()) return static_cast<int>(lua_objlen(state_, -1));
    const std::optional<ArrayShape> shape = array_shape(work_);
    if (!shape || shape->count == 0) return std::nullopt;
    const std::int64_t ratio = settings_.encode_sparse_ratio;
    if (ratio == 0 || shape->last_index <= shape->count * ratio ||
        shape->last_index <= settings_.encode_sparse_safe)
      return shape->last_index;
    if (settings_.encode_sparse_as_object == JsonSwitch::off)
      refuse(LUA_TTABLE, "excessively sparse array");
    return std::nullopt;
  }

  Work& work_;
  lua_State* state_;
  JsonSettings settings_;
  std::pmr::string text_;
};

}  // namespace

void write_json(Work& work, const JsonSettings& settings) {
  JsonWriter writer{work, settings};
  writer.write_value(0);
  push_string(work.state(), writer.text());
}

}  // namespace proa::kv::lua
