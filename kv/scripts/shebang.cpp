#include "kv/scripts/shebang.hpp"

#include <algorithm>
#include <optional>
#include <ranges>
#include <vector>

#include "kv/scripts/errors.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::string_view kShebang = "#!";
constexpr std::size_t kShebangBytesMax = 4096;

/// Of the first line, without quotes. Nothing: a quote is not closed, or the line does not end.
std::optional<std::vector<std::string>> words_of_shebang(std::string_view code) {
  const std::size_t end = code.find('\n');
  if (end > kShebangBytesMax) return std::nullopt;
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char byte : code.substr(0, end)) {
    if (quote != 0 ? byte == quote : byte == '"' || byte == '\'') {
      quote = quote == 0 ? byte : '\0';
    } else if (quote != 0 || (byte != ' ' && byte != '\t' && byte != '\r')) {
      words.back() += byte;
    } else {
      words.emplace_back();
    }
  }
  if (quote != 0) return std::nullopt;
  std::erase(words, "");
  return words;
}

}  // namespace

bool ScriptFlags::add(std::string_view name) {
  const auto* const found = std::ranges::find(kNames, name);
  if (found == kNames.end()) return false;
  bits |= 1U << (found - kNames.begin());
  return true;
}

Result<void> check_name(std::string_view name) {
  const auto is_allowed = [](char byte) {
    return to_lower(byte) != to_upper(byte) || (byte >= '0' && byte <= '9') || byte == '_';
  };
  if (!name.empty() && std::ranges::all_of(name, is_allowed)) return {};
  return error_reply(
      "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least "
      "one character long");
}

Result<ScriptFlags> flags_of_script(std::string_view body) {
  constexpr std::string_view kOption = "flags=";
  if (!body.starts_with(kShebang)) return ScriptFlags{.are_declared = false};
  const auto words = words_of_shebang(body);
  if (!words) return error_reply("ERR Invalid script shebang");
  if (words->front() != "#!lua")
    return error_reply("ERR Unexpected engine in script shebang: " + words->front());
  ScriptFlags flags;
  for (const std::string& word : *words | std::views::drop(1)) {
    if (!word.starts_with(kOption)) return error_reply("ERR Unknown lua shebang option: " + word);
    for (const auto part : std::views::split(std::string_view{word}.substr(kOption.size()), ',')) {
      const std::string_view name{part};
      if (!flags.add(name))
        return error_reply("ERR Unexpected flag in script shebang: " + std::string{name});
    }
  }
  return flags;
}

Result<std::string> name_of_library(std::string_view code) {
  constexpr std::string_view kOption = "name=";
  if (!code.starts_with(kShebang)) return error_reply("ERR Missing library metadata");
  const auto words = words_of_shebang(code);
  if (!words) return error_reply("ERR Invalid library metadata");
  std::optional<std::string> name;
  for (const std::string& word : *words | std::views::drop(1)) {
    if (!to_lower(word).starts_with(kOption))
      return error_reply("ERR Invalid metadata value given: " + word);
    if (name)
      return error_reply("ERR Invalid metadata value, name argument was given multiple times");
    name = word.substr(kOption.size());
  }
  if (!name) return error_reply("ERR Library name was not given");
  PROA_TRY(check_name(*name));
  const std::string engine = words->front().substr(kShebang.size());
  if (to_lower(engine) != "lua") return error_reply("ERR Engine '" + engine + "' not found");
  return *std::move(name);
}

std::string_view without_shebang(std::string_view code) {
  return code.starts_with(kShebang) ? code.substr(std::min(code.size(), code.find('\n'))) : code;
}

}  // namespace proa::kv::scripts
