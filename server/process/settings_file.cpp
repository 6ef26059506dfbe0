#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "server/process/nearest_word.hpp"
#include "server/process/settings.hpp"

namespace proa::server {
namespace {

constexpr std::size_t kTextBytesMax = std::size_t{1} << 20;
constexpr const char* kQuoteAdvice = " is not a string; write it between single quotes";

Failure invalid_file(std::string detail) {
  return refused(Errc::invalid_config, std::move(detail));
}

/// The value as it is written for a flag. std::nullopt: a table, a date or a fraction.
std::optional<std::string> text_of_value(const toml::node& node) {
  if (auto text = node.value_exact<std::string>()) return text;
  if (const auto number = node.value_exact<std::int64_t>()) return std::to_string(*number);
  if (const auto is_on = node.value_exact<bool>()) return *is_on ? "true" : "false";
  const toml::array* const array = node.as_array();
  if (array == nullptr) return {};
  std::string joined;
  for (const toml::node& element : *array) {
    const auto text = element.value_exact<std::string>();
    if (!text) return {};
    joined += (joined.empty() ? "" : ",") + *text;
  }
  return joined;
}

std::string advice_for_unknown(std::string_view key) {
  std::vector<std::string_view> known;
  for (const Setting& setting : all_settings())
    known.push_back(setting.key);
  const std::string_view nearest = nearest_word(key, known);
  return nearest.empty() ? "see the settings: proa serve --help"
                         : "did you mean " + std::string{nearest} + "?";
}

Result<std::string> text_of_setting(const std::string& name, const toml::node& node,
                                    const std::string& path) {
  const std::string where = path + ":" + std::to_string(node.source().begin.line) + ": " + name;
  const bool known = std::ranges::any_of(
      all_settings(), [&](const Setting& setting) { return setting.key == name; });
  if (!known && node.is_table()) {
    return invalid_file(where + " is a table; write the settings without [" + name +
                        "] above them");
  }
  if (!known) return invalid_file(where + " is not a setting; " + advice_for_unknown(name));
  std::optional<std::string> text = text_of_value(node);
  if (name == "password" && !node.is_string()) return invalid_file(where + kQuoteAdvice);
  if (!text)
    return invalid_file(where +
                        " must be a string, a whole number, true, false or a list of strings");
  return *std::move(text);
}

Result<Values> values_in(const toml::table& table, const std::string& path) {
  Values values;
  for (const auto& [key, node] : table) {
    const std::string name{key.str()};
    PROA_TRY(std::string text, text_of_setting(name, node, path));
    values.emplace(name, std::move(text));
  }
  return values;
}

/// Some editors write UTF-16, with a mark of two bytes in front or a zero byte beside each letter.
bool is_utf16(std::string_view text) {
  return text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         text.substr(0, 2).contains('\0');
}

Result<std::string> read_text(const std::string& path, const std::string& kind) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{
      std::fopen(path.c_str(), "re"), [](std::FILE* open) { return std::fclose(open); }};
  std::string text;
  std::array<char, 4096> buffer{};
  std::size_t count = 0;
  while (file != nullptr && (count = std::fread(buffer.data(), 1, buffer.size(), file.get())) > 0) {
    text.append(buffer.data(), count);
    if (text.size() > kTextBytesMax) break;
  }
  if (text.size() > kTextBytesMax) return invalid_file(path + " is too large for a " + kind);
  if (file == nullptr || std::ferror(file.get()) != 0) {
    return refused(Errc::io_error, "cannot read the " + kind + " " + path + ": " +
                                       std::strerror(errno) +
                                       "; check the path and its permissions");
  }
  if (is_utf16(text)) return invalid_file(path + " is in UTF-16; save it as UTF-8");
  return text;
}

/// @param number  from 1
std::string_view line_of(std::string_view text, std::size_t number) {
  for (; number > 1 && text.contains('\n'); --number)
    text.remove_prefix(text.find('\n') + 1);
  return text.substr(0, text.find('\n'));
}

}  // namespace

Result<Values> read_settings_file(const std::string& path) {
  PROA_TRY(const std::string text, read_text(path, "settings file"));
  try {
    return values_in(toml::parse(text, path), path);
  } catch (const toml::parse_error& error) {
    const std::size_t number = error.source().begin.line;
    const std::string where = path + ":" + std::to_string(number) + ": ";
    // The description quotes a part of the value.
    const std::string_view line = line_of(text, number);
    if (line.substr(0, line.find('=')).contains("password") &&
        !error.description().contains("redefine"))
      return invalid_file(where + "the value" + kQuoteAdvice);
    return invalid_file(where + std::string{error.description()});
  }
}

Result<std::string> read_password_file(const std::string& path) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  PROA_TRY(std::string text, read_text(path, "password file"));
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  text.erase(text.find_last_not_of("\r\n") + 1);
  if (text.empty()) return invalid_file(path + " is empty; write the password into it");
  if (text.find_first_of("\r\n") != std::string::npos)
    return invalid_file(path + " has several lines; write only the password into it");
  return text;
}

}  // namespace proa::server
