#include "kv/scripts/dialect.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "kv/scripts/errors.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::size_t kTokensPerCheck = 4096;
constexpr std::size_t kShownNumberBytesMax = 40;
constexpr std::string_view kKnownEscapes = "abfnrtv\\\"'\r\n0123456789";

constexpr bool is_decimal_digit(char byte) { return byte >= '0' && byte <= '9'; }

constexpr bool is_part_of_name(char byte) {
  const char lower = to_lower(byte);
  return (lower >= 'a' && lower <= 'z') || is_decimal_digit(byte) || byte == '_' ||
         static_cast<unsigned char>(byte) >= 0x80;
}

// Each of these gives the length of the token at the beginning of `text`, as LuaJIT reads it.

/// 0: no long string begins here.
std::size_t long_string_length(std::string_view text) {
  if (!text.starts_with('[')) return 0;
  const std::size_t second = text.find_first_not_of('=', 1);
  if (second == std::string_view::npos || text[second] != '[') return 0;
  for (std::size_t at = text.find(']', second); at < text.size();) {
    const std::size_t after = text.find_first_not_of('=', at + 1);
    if (after < text.size() && text[after] == ']' && after - at == second) return after + 1;
    at = text.find(']', after);
  }
  return text.size();
}

std::size_t comment_length(std::string_view text) {
  const std::size_t length = long_string_length(text.substr(2));
  return length > 0 ? 2 + length : std::min(text.size(), text.find_first_of("\r\n"));
}

std::size_t quoted_length(std::string_view text) {
  std::size_t at = 1;
  while (at < text.size() && text[at] != text.front())
    at += text[at] == '\\' ? 2U : 1U;
  return std::min(text.size(), at + 1);
}

std::size_t number_length(std::string_view text) {
  const char exponent = equal_ignoring_case(text.substr(0, 2), "0x") ? 'p' : 'e';
  std::size_t at = 1;
  for (; at < text.size(); ++at) {
    const bool is_sign = (text[at] == '-' || text[at] == '+') && to_lower(text[at - 1]) == exponent;
    if (!is_part_of_name(text[at]) && text[at] != '.' && !is_sign) break;
  }
  return at;
}

std::size_t token_length(std::string_view text) {
  const char first = text.front();
  if (is_decimal_digit(first)) return number_length(text);
  if (is_part_of_name(first))
    return static_cast<std::size_t>(std::ranges::find_if_not(text, is_part_of_name) - text.begin());
  if (first == '"' || first == '\'') return quoted_length(text);
  if (text.starts_with("--")) return comment_length(text);
  if (text.starts_with("...")) return 3;
  return std::max<std::size_t>(1, long_string_length(text));
}

class Tokens {
 public:
  Tokens(std::string_view source, Fn<void()>& check_limits)
      : rest_(source), check_limits_(check_limits) {}

  std::string_view rest() const { return rest_; }
  std::string_view take() {
    if (++taken_ % kTokensPerCheck == 0) check_limits_();
    const std::string_view token = rest_.substr(0, token_length(rest_));
    rest_.remove_prefix(token.size());
    return token;
  }

 private:
  std::string_view rest_;
  Fn<void()>& check_limits_;
  std::size_t taken_ = 0;
};

bool has_token(Tokens tokens, std::string_view wanted) {
  while (!tokens.rest().empty())
    if (tokens.take() == wanted) return true;
  return false;
}

/// LuaJIT also has 0b1, and the values 1LL, 1ULL and 1i of its FFI.
bool is_only_for_luajit(std::string_view number) {
  return equal_ignoring_case(number.substr(0, 2), "0b") ||
         number.find_first_not_of("0123456789abcdefABCDEFxXpP.+-") != std::string_view::npos;
}

class Translator {
 public:
  explicit Translator(bool uses_arg) : uses_arg_(uses_arg) {}

  /// `rest` follows the token.
  void add(std::string_view token, std::string_view rest) {
    if (token.starts_with('"') || token.starts_with('\'')) {
      add_quoted(token);
    } else if (token == "redis" && last_ == "return" && rest.starts_with(".call(")) {
      // LuaJIT forgets the line of a tail call, but errors name it.
      text_.append("(redis");
      returned_calls_.push_back(depth_);
    } else {
      text_.append(token);
    }
    if (token == "function") in_parameters_ = true;
    if (token == "(") ++depth_;
    if (token == ")") close_bracket();
    if (token.front() > ' ' && !token.starts_with("--")) last_ = token;
  }
  std::string take() { return std::move(text_); }

 private:
  /// In Lua 5.1, "\d" is "d" and "\x41" is "x41".
  void add_quoted(std::string_view token) {
    for (std::size_t at = 0; at < token.size(); ++at) {
      if (token[at] == '\\' && at + 1 < token.size()) {
        ++at;
        if (kKnownEscapes.contains(token[at])) text_ += '\\';
      }
      text_ += token[at];
    }
  }

  void close_bracket() {
    --depth_;
    if (std::exchange(in_parameters_, false) && last_ == "..." && uses_arg_)
      text_.append("local arg=").append(kArgumentsFunction).append("(...);");
    if (returned_calls_.empty() || returned_calls_.back() != depth_) return;
    returned_calls_.pop_back();
    text_ += ')';
  }

  bool uses_arg_;
  /// Only at the first byte does LuaJIT look for bytecode, or skip a line that begins with `#`.
  std::string text_ = " ";
  std::string_view last_ = {};  ///< neither a space nor a comment
  bool in_parameters_ = false;
  std::ptrdiff_t depth_ = 0;                         ///< of round brackets
  std::vector<std::ptrdiff_t> returned_calls_ = {};  ///< the depths at which they end
};

}  // namespace

Result<std::string> translate(std::string_view source, Fn<void()> check_limits) {
  Tokens tokens{source, check_limits};
  Translator translator{source.contains("...") && has_token(tokens, "arg")};
  while (!tokens.rest().empty()) {
    const std::string_view token = tokens.take();
    if (is_decimal_digit(token.front()) && is_only_for_luajit(token)) {
      const auto line = 1 + std::count(source.begin(), token.begin(), '\n');
      return error_reply(std::to_string(line) + ": malformed number near '" +
                         std::string{token.substr(0, kShownNumberBytesMax)} + "'");
    }
    translator.add(token, tokens.rest());
  }
  return translator.take();
}

}  // namespace proa::kv::scripts
