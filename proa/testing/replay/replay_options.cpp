#include "proa/testing/replay/replay_options.hpp"

#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "proa/base/result.hpp"

namespace proa::testing {
namespace {

constexpr char kSeed[] = "PROA_SEED";
constexpr char kShrink[] = "PROA_SHRINK";
constexpr char kTape[] = "PROA_TAPE";
constexpr char kTrace[] = "PROA_TRACE";

std::string shell_word(const std::string& word) {
  const bool is_plain = word.find_first_of(" \t\"'$&*?;<>()|\\`!#~{}[]") == std::string::npos;
  if (is_plain && !word.empty()) return word;
  std::string text = "'";
  for (const char letter : word)
    text += letter == '\'' ? std::string{"'\\''"} : std::string{letter};
  return text + "'";
}

/// Of this process, from /proc/self/cmdline, where each word ends in a zero byte.
std::string command_line() {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{std::fopen("/proc/self/cmdline", "r"),
                                                             &std::fclose};
  std::string text;
  std::string word;
  for (int letter = 0; file != nullptr && (letter = std::fgetc(file.get())) != EOF;) {
    if (letter != 0) {
      word += static_cast<char>(letter);
      continue;
    }
    text += " " + shell_word(word);
    word.clear();
  }
  return text.empty() ? " <this program>" : text;
}

std::string value_of(const char* variable) {
  const char* text = std::getenv(variable);
  return text == nullptr ? "" : text;
}

/// Nothing if the variable is not set or empty.
Result<std::optional<std::uint64_t>> number_of(const char* variable) {
  const std::string text = value_of(variable);
  if (text.empty()) return std::optional<std::uint64_t>{};
  const char* const end = text.data() + text.size();
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), end, number);
  if (parsed.ec == std::errc{} && parsed.ptr == end) return std::optional{number};
  return refused(Errc::invalid_config, std::string{variable} + " is '" + text +
                                           "'; give it a decimal number such as 17, or unset it");
}

}  // namespace

ReplayOptions replay_options() {
  const auto seed = number_of(kSeed);
  const auto attempts = number_of(kShrink);
  if (!seed || !attempts) return {.refusal = (seed ? attempts : seed).error().detail};
  return {.seed = *seed,
          .shrink_attempts = static_cast<std::size_t>(attempts->value_or(0)),
          .tape = value_of(kTape),
          .trace = std::getenv(kTrace) != nullptr};
}

std::string replay_command(std::uint64_t seed) {
  return std::string{kSeed} + "=" + std::to_string(seed) + command_line();
}

std::string replay_command(const std::string& tape) {
  return std::string{kTape} + "=" + shell_word(tape) + command_line();
}

}  // namespace proa::testing
