#include "kv/users/selector.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

/// `~pattern`, or R and W between `%` and that.
std::string_view add_key_pattern(Selector& selector, std::string_view rule) {
  if (selector.has_all_keys) {
    return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not "
           "have any effect. Try 'resetkeys' to start with an empty list of patterns";
  }
  const std::size_t tilde = std::min(rule.find('~'), rule.size());
  const std::string uses = tilde == 0 ? "rw" : to_lower(rule.substr(1, tilde - 1));
  if (uses != "r" && uses != "w" && uses != "rw" && uses != "wr") return kRuleSyntaxError;
  const std::string_view pattern = rule.substr(std::min(tilde + 1, rule.size()));
  auto found = std::ranges::find(selector.keys, pattern, &Selector::KeyPattern::pattern);
  if (found == selector.keys.end()) {
    if (selector.keys.size() >= kRulesMax) return kTooManyRules;
    found = selector.keys.insert(found, {.pattern = std::string{pattern}});
  }
  found->reads = found->reads || uses.contains('r');
  found->writes = found->writes || uses.contains('w');
  return {};
}

std::string_view add_channel_pattern(Selector& selector, std::string_view pattern) {
  if (selector.has_all_channels) {
    return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does "
           "not have any effect. Try 'resetchannels' to start with an empty list of channels";
  }
  if (std::ranges::contains(selector.channels, pattern)) return {};
  if (selector.channels.size() >= kRulesMax) return kTooManyRules;
  selector.channels.emplace_back(pattern);
  return {};
}

/// It replaces the earlier rules for this name and its subcommands.
std::string_view add_command_rule(Selector& selector, bool allows, const std::string& name) {
  const std::string prefix = name + "|";
  std::erase_if(selector.commands, [&](const Selector::CommandRule& earlier) {
    return earlier.name == name || earlier.name.starts_with(prefix);
  });
  if (selector.commands.size() >= kRulesMax) return kTooManyRules;
  const Categories category = name.starts_with('@') ? category_named(name.substr(1)) : 0;
  selector.commands.push_back({.allows = allows, .name = name, .category = category});
  return {};
}

void append_rule(std::string& rules, std::string_view start, std::string_view rest) {
  rules.append(rules.empty() ? "" : " ").append(start).append(rest);
}

}  // namespace

std::string_view Selector::apply(std::string_view rule) {
  if (rule.empty() || !is_one_word(rule)) return kRuleSyntaxError;
  const std::string word = to_lower(rule);
  if (word == "allkeys" || word == "~*" || word == "resetkeys") {
    has_all_keys = word != "resetkeys";
    keys.clear();
  } else if (word == "allchannels" || word == "&*" || word == "resetchannels") {
    has_all_channels = word != "resetchannels";
    channels.clear();
  } else if (word == "allcommands" || word == "+@all" || word == "nocommands" || word == "-@all") {
    has_all_commands = word == "allcommands" || word == "+@all";
    commands.clear();
  } else if (rule.front() == '~' || rule.front() == '%') {
    return add_key_pattern(*this, rule);
  } else if (rule.front() == '&') {
    return add_channel_pattern(*this, rule.substr(1));
  } else if (rule.front() == '+' || rule.front() == '-') {
    return add_command_rule(*this, rule.front() == '+', word.substr(1));
  } else {
    return kRuleSyntaxError;
  }
  return {};
}

std::string Selector::key_rules() const {
  std::string all = has_all_keys ? "~*" : "";
  for (const auto& [pattern, reads, writes] : keys) {
    const std::string_view for_both = pattern == "*" ? "%RW~" : "~";  // no pattern may follow ~*
    const std::string_view for_one = reads ? "%R~" : "%W~";
    append_rule(all, reads && writes ? for_both : for_one, pattern);
  }
  return all;
}

std::string Selector::channel_rules() const {
  std::string all = has_all_channels ? "&*" : "";
  for (const std::string& pattern : channels)
    append_rule(all, "&", pattern);
  return all;
}

std::string Selector::command_rules() const {
  std::string all = has_all_commands ? "+@all" : "-@all";
  for (const CommandRule& rule : commands)
    append_rule(all, rule.allows ? "+" : "-", rule.name);
  return all;
}

std::string Selector::rules() const {
  std::string all = key_rules();
  if (!has_all_channels) append_rule(all, "resetchannels", {});
  if (has_all_channels || !channels.empty()) append_rule(all, channel_rules(), {});
  append_rule(all, command_rules(), {});
  return all;
}

bool is_one_word(std::string_view text) {
  return std::ranges::none_of(text, [](char letter) {
    return letter == '\0' || letter == ' ' || (letter >= '\t' && letter <= '\r');
  });
}

std::vector<std::string_view> split_rules(std::string_view text, char separator) {
  std::vector<std::string_view> rules;
  for (const auto rule : std::views::split(text, separator))
    if (!rule.empty()) rules.emplace_back(rule);
  return rules;
}

}  // namespace proa::kv
