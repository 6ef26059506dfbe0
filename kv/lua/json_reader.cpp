#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "kv/lua/json.hpp"

namespace proa::kv::lua {
namespace {

enum class JsonToken {
  object_begin,
  object_end,
  array_begin,
  array_end,
  colon,
  comma,
  string,
  number,
  boolean,
  null,
  end
};
constexpr std::array kJsonTokenNames = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                        "T_COLON",     "T_COMMA",   "T_STRING",    "T_NUMBER",
                                        "T_BOOLEAN",   "T_NULL",    "T_END"};

void append_utf8(std::pmr::string& text, std::uint32_t code) {
  constexpr std::array<std::uint32_t, 4> kFirstBytes = {0x00, 0xc0, 0xe0, 0xf0};
  std::size_t more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  text += static_cast<char>(kFirstBytes[more] | (code >> (6 * more)));
  while (more-- > 0)
    text += static_cast<char>(0x80U | ((code >> (6 * more)) & 0x3fU));
}

/// Accepts what cjson accepts: also the numbers of strtod, and any bytes in a string. The text ends
/// at its first zero byte.
class JsonReader {
 public:
  JsonReader(Work& work, const JsonSettings& settings, std::string_view text)
      : work_(work),
        state_(work.state()),
        settings_(settings),
        begin_(text.data()),
        end_(begin_ + text.size()),
        at_(begin_),
        unescaped_(&work) {}

  void read() {
    finish_value(next("value"), 0);
    expect("the end", JsonToken::end);
  }

 private:
  [[noreturn]] void refuse(const char* found, const char* place) const {
    raise_error(state_, "Expected %s but found %s at character %d", expected_, found,
                static_cast<int>(place - begin_) + 1);
  }
  [[noreturn]] void refuse(JsonToken token) const {
    refuse(kJsonTokenNames[static_cast<std::size_t>(token)], token_);
  }

  void expect(const char* expected, JsonToken wanted) {
    if (const JsonToken token = next(expected); token != wanted) refuse(token);
  }

  /// Pushes an object or array that begins with `token`. Other values are on the stack already.
  void finish_value(JsonToken token, int depth) {
    using enum JsonToken;
    if (token == string || token == number || token == boolean || token == null) return;
    if (token != object_begin && token != array_begin) refuse(token);
    if (++depth > std::min(settings_.decode_max_depth, kDataDepthMax) ||
        lua_checkstack(state_, 4) == 0) {
      raise_error(state_, "Found too many nested data structures (%d) at character %d", depth,
                  static_cast<int>(at_ - begin_));
    }
    lua_newtable(state_);
    if (token == object_begin) return read_object(depth);
    read_array(depth);
  }

  bool has_more(const char* expected, JsonToken closing) {
    const JsonToken token = next(expected);
    if (token != JsonToken::comma && token != closing) refuse(token);
    return token == JsonToken::comma;
  }

  void read_object(int depth) {
    constexpr const char* kKey = "object key string";
    JsonToken token = next(kKey);
    if (token == JsonToken::object_end) return;
    for (;; token = next(kKey)) {
      if (token != JsonToken::string) refuse(token);
      expect("colon", JsonToken::colon);
      finish_value(next("value"), depth);
      lua_rawset(state_, -3);
      if (!has_more("comma or object end", JsonToken::object_end)) return;
    }
  }

  void read_array(int depth) {
    if (settings_.decode_array_with_array_mt == JsonSwitch::on) {
      lua_createtable(state_, 0, 1);  // not shared, since a script may change it
      lua_pushboolean(state_, 1);
      lua_setfield(state_, -2, kJsonArrayMark);
      lua_setmetatable(state_, -2);
    }
    JsonToken token = next("value");
    if (token == JsonToken::array_end) return;
    for (int index = 1;; ++index, token = next("value")) {
      finish_value(token, depth);
      lua_rawseti(state_, -2, index);
      if (!has_more("comma or array end", JsonToken::array_end)) return;
    }
  }

  /// Reads a token, and pushes its value if it has one. `expected` is for errors.
  JsonToken next(const char* expected) {
    const char* const before = at_;
    while (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r')
      ++at_;
    expected_ = expected;
    token_ = at_;
    const JsonToken token = read_token();
    work_.count(Work::kStepsPerValue + static_cast<std::size_t>(at_ - before));
    return token;
  }

  JsonToken read_token() {
    using enum JsonToken;
    // clang-format off
    switch (*at_) {
      case '\0': return end;
      case '{': ++at_; return object_begin;
      case '}': ++at_; return object_end;
      case '[': ++at_; return array_begin;
      case ']': ++at_; return array_end;
      case ':': ++at_; return colon;
      case ',': ++at_; return comma;
      case '"': ++at_; read_string(); return string;
      default: break;
    }
    // clang-format on
    if (skip("null")) {
      lua_pushlightuserdata(state_, nullptr);
      return null;
    }
    if (skip("true") || skip("false")) {
      lua_pushboolean(state_, *token_ == 't' ? 1 : 0);
      return boolean;
    }
    read_number();
    return number;
  }

  bool skip(std::string_view word) {
    if (!std::string_view{at_, end_}.starts_with(word)) return false;
    at_ += word.size();
    return true;
  }

  static bool is_digit(char byte) { return byte >= '0' && byte <= '9'; }

  void read_number() {
    const bool is_strict = settings_.decode_invalid_numbers == JsonSwitch::off;
    const bool begins_as_json = *at_ == '-' || is_digit(*at_);
    if (!begins_as_json && (is_strict || !std::string_view{"+iInN"}.contains(*at_)))
      refuse("invalid token", token_);
    double value = 0;
    auto [stop, error] = std::from_chars(at_, end_, value);
    const bool is_hex = *stop == 'x' || *stop == 'X';
    if (error != std::errc{} || is_hex) {  // also a plus sign, or a number beyond the range
      char* other_stop = nullptr;
      value = std::strtod(at_, &other_stop);
      stop = other_stop;
    }
    if (stop == at_)
      refuse(begins_as_json || *at_ == '+' ? "invalid number" : "invalid token", token_);
    if (is_strict) {
      const char* const first = *at_ == '-' ? at_ + 1 : at_;
      if (*first > '9' || (*first == '0' && (is_digit(first[1]) || (is_hex && first[1] > '9'))))
        refuse("invalid number", token_);
    }
    at_ = stop;
    lua_pushnumber(state_, value);
  }

  std::string_view read_plain_bytes() {
    const std::string_view plain{at_, std::strcspn(at_, "\"\\")};
    at_ += plain.size();
    if (*at_ == '\0') refuse("unexpected end of string", at_);
    return plain;
  }

  void read_string() {
    const std::string_view plain = read_plain_bytes();
    if (skip("\"")) return push_string(state_, plain);
    unescaped_ = plain;
    while (!skip("\"")) {
      work_.count(Work::kStepsPerValue);
      read_escape();
      unescaped_ += read_plain_bytes();
    }
    push_string(state_, unescaped_);
  }

  void read_escape() {
    const char* const escape = at_;
    if (const std::size_t at = kJsonEscapeLetters.find(escape[1]); at != std::string_view::npos) {
      unescaped_ += kJsonEscapedBytes[at];
      at_ += 2;
      return;
    }
    if (escape[1] != 'u') refuse("invalid escape code", escape);
    const std::optional<std::uint32_t> code = read_code_point();
    if (!code) refuse("invalid unicode escape code", escape);
    append_utf8(unescaped_, *code);
  }

  std::optional<std::uint32_t> read_code_point() {
    const std::optional<std::uint32_t> high = read_utf16_unit();
    if (!high || *high < 0xd800 || *high > 0xdfff) return high;
    const std::optional<std::uint32_t> low = read_utf16_unit();
    if (*high > 0xdbff || !low || *low < 0xdc00 || *low > 0xdfff) return std::nullopt;
    return 0x10000 + ((*high - 0xd800) << 10) + (*low - 0xdc00);
  }

  std::optional<std::uint32_t> read_utf16_unit() {
    std::uint32_t unit = 0;
    if (!skip("\\u") || end_ - at_ < 4 || std::from_chars(at_, at_ + 4, unit, 16).ptr != at_ + 4)
      return std::nullopt;
    at_ += 4;
    return unit;
  }

  Work& work_;
  lua_State* state_;
  JsonSettings settings_;
  const char* begin_;
  const char* end_;
  const char* at_;
  const char* token_ = nullptr;  ///< where the last token begins
  const char* expected_ = "";    ///< in place of the last token
  std::pmr::string unescaped_;
};

}  // namespace

void read_json(Work& work, const JsonSettings& settings, std::string_view text) {
  if (text.size() >= 2 && (text[0] == '\0' || text[1] == '\0'))
    raise_error(work.state(), "JSON parser does not support UTF-16 or UTF-32");
  JsonReader{work, settings, text}.read();
}

}  // namespace proa::kv::lua
