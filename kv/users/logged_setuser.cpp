#include "kv/users/logged_setuser.hpp"

#include <algorithm>
#include <utility>

#include "kv/sha.hpp"
#include "kv/users/passwords.hpp"
#include "kv/users/user.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kSetuserRulesAt = 3;

Failure setuser_error(std::string reply) { return fail(Errc::invalid_config, std::move(reply)); }

Result<std::vector<std::string>> merged_and_hashed(Args args) {
  std::vector<std::string> rules;
  std::size_t bytes = 0;
  for (std::size_t at = kSetuserRulesAt; at < args.size() && bytes <= kUserBytesMax; ++at) {
    const std::string_view first = args[at];
    const bool is_password = first.starts_with('>') || first.starts_with('<');
    std::string rule{is_password ? (first.front() == '>' ? "#" : "!") : first};
    if (is_password) rule += sha256_of(first.substr(1));
    while (rule.starts_with('(') && !rule.ends_with(')')) {
      if (++at == args.size()) {
        return setuser_error("ERR Unmatched parenthesis in acl selector starting at '" +
                             std::string{shown_rule(first)} + "'.");
      }
      rule.append(" ").append(args[at]);
    }
    bytes += rule.size();
    if (!rule.empty()) rules.push_back(std::move(rule));
  }
  if (std::string why = refusal_of_name_or_size(args[2], bytes); !why.empty())
    return setuser_error(std::move(why));
  return rules;
}

bool has_subcommands_in(const CommandTable& commands, const Command& row) {
  const std::string prefix = std::string{row.name} + "|";
  const auto next = std::ranges::lower_bound(commands.rows(), prefix, {}, &Command::name);
  return next != commands.rows().end() && (*next)->name.starts_with(prefix);
}

/// Empty: the rule is about no command, or about one that exists.
std::string_view refusal_of_names(std::string_view rule, const CommandTable& commands) {
  constexpr std::string_view kUnknown = "Unknown command or category name in ACL";
  if (!rule.starts_with('+') && !rule.starts_with('-')) return {};
  const std::string name = to_lower(rule.substr(1));
  if (name.starts_with('@'))
    return name == "@all" || category_named(name.substr(1)) != 0 ? "" : kUnknown;
  if (commands.find(name) != nullptr) return {};
  const std::size_t bar = name.rfind('|');
  if (bar == std::string::npos || rule.front() == '-') return kUnknown;
  const Command* const command = commands.find(name.substr(0, bar));
  if (command == nullptr) return kUnknown;
  if (command->name.contains('|')) return "Allowing first-arg of a subcommand is not supported";
  if (name.ends_with('|')) return kRuleSyntaxError;
  return has_subcommands_in(commands, *command) ? kUnknown : "";
}

/// `trial` has got the rules before this one.
std::string_view refusal_of_requested(std::string_view rule, const CommandTable& commands,
                                      User& trial) {
  if (rule.starts_with('?')) return kRuleSyntaxError;
  if (rule.starts_with('!') && is_password_hash(rule.substr(1))) return {};
  const std::vector<std::string_view> words =
      rule.starts_with('(') ? split_rules(rule.substr(1, rule.size() - 2), ' ') : std::vector{rule};
  for (const std::string_view word : words)
    if (const std::string_view why = refusal_of_names(word, commands); !why.empty()) return why;
  return trial.apply(rule);
}

}  // namespace

Result<std::vector<std::string>> logged_setuser(Args args, const CommandTable& commands,
                                                std::string_view default_hash) {
  PROA_TRY(std::vector<std::string> rules, merged_and_hashed(args));
  std::vector<std::string> logged{args.begin(), args.begin() + kSetuserRulesAt};
  const bool has_default_hash = args[2] == kDefaultUser && !default_hash.empty();
  User trial;
  for (std::string& rule : rules) {
    if (const std::string_view why = refusal_of_requested(rule, commands, trial); !why.empty())
      return setuser_error(refusal_of_rule(rule, why));
    if (has_default_hash && (rule.starts_with('#') || rule.starts_with('!')))
      logged.push_back("?" + std::string{default_hash});
    logged.push_back(std::move(rule));
  }
  return logged;
}

}  // namespace proa::kv
