#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "kv/users/categories.hpp"

namespace proa::kv {

/// Of each list of a user: passwords, selectors, and a selector's keys, channels and commands. It
/// belongs to the level, as kv/limits.hpp does.
inline constexpr std::size_t kRulesMax = 1024;

// Why a rule is refused.
inline constexpr std::string_view kRuleSyntaxError = "Syntax error";
inline constexpr std::string_view kTooManyRules = "A user has at most 1024 rules of one kind";

/// Commands, keys and channels that a user may use together. It has the names of commands and
/// categories as texts, so its changes are the same in each version of the program.
struct Selector {
  struct KeyPattern {
    std::string pattern = {};
    bool reads = false;
    bool writes = false;
    friend bool operator==(const KeyPattern&, const KeyPattern&) = default;
  };
  struct CommandRule {
    bool allows = false;
    std::string name = {};    ///< in lower case: `get`, `config|get`, `select|0` or `@read`
    Categories category = 0;  ///< of `name`
    friend bool operator==(const CommandRule&, const CommandRule&) = default;
  };

  bool has_all_keys = false;
  bool has_all_channels = false;
  bool has_all_commands = false;  ///< of those that no rule names
  std::vector<KeyPattern> keys = {};
  std::vector<std::string> channels = {};
  std::vector<CommandRule> commands = {};  ///< the last one that names a command holds

  /// Returns why the rule is refused, in Redis's words. Empty: it is applied.
  std::string_view apply(std::string_view rule);

  // Rules with spaces between them.
  std::string key_rules() const;
  std::string channel_rules() const;
  std::string command_rules() const;
  std::string rules() const;  ///< they make this selector from a new one

  friend bool operator==(const Selector&, const Selector&) = default;
};

/// Whether it has no white space and no null character.
bool is_one_word(std::string_view text);
std::vector<std::string_view> split_rules(std::string_view text, char separator);

}  // namespace proa::kv
