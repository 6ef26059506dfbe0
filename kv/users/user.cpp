#include "kv/users/user.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "kv/integer.hpp"
#include "kv/users/passwords.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kShownRuleBytesMax = 128;

std::string_view change_password(User& user, char how, std::string_view hash) {
  if (!is_password_hash(hash)) {
    return "The password hash must be exactly 64 characters and contain only lowercase "
           "hexadecimal characters";
  }
  if (how == '!') {
    if (std::erase(user.password_hashes, hash) > 0) return {};
    return "The password you are trying to remove from the user does not exist";
  }
  if (how == '?' && user.needs_password) return {};
  user.needs_password = true;
  if (std::ranges::contains(user.password_hashes, hash)) return {};
  if (user.password_hashes.size() >= kRulesMax) return kTooManyRules;
  user.password_hashes.emplace_back(hash);
  return {};
}

std::string_view add_selector(User& user, std::string_view rules) {
  Selector selector;
  for (const std::string_view rule : split_rules(rules, ' '))
    if (const std::string_view why = selector.apply(rule); !why.empty()) return why;
  if (user.selectors.size() > kRulesMax) return kTooManyRules;
  user.selectors.push_back(std::move(selector));
  return {};
}

std::string joined_rules(const User& user, char separator) {
  std::string all;
  for (const std::string_view flag : user.flags())
    all.append(flag) += separator;
  for (const std::string& hash : user.password_hashes)
    all.append("#").append(hash) += separator;
  std::string first = user.selectors.front().rules();
  std::ranges::replace(first, ' ', separator);
  all += first;
  for (const Selector& selector : user.selectors | std::views::drop(1))
    all.append(1, separator).append("(").append(selector.rules()).append(")");
  return all;
}

}  // namespace

User User::unchanged_default() {
  return {
      .is_on = true,
      .needs_password = false,
      .selectors = {{.has_all_keys = true, .has_all_channels = true, .has_all_commands = true}}};
}

// The first line is `created`, and each other one a rule. A pattern may end with a parenthesis, so
// spaces alone would not tell where a selector ends.
std::string User::stored() const {
  return std::to_string(created) + "\n" + joined_rules(*this, '\n');
}

User User::from_stored(std::string_view text) {
  const std::vector<std::string_view> lines = split_rules(text, '\n');
  const auto created = lines.empty() ? std::nullopt : parse_integer(lines.front());
  if (!created) return {};
  User user{.created = static_cast<std::uint64_t>(*created)};
  for (const std::string_view rule : lines | std::views::drop(1))
    if (!user.apply(rule).empty()) return {};
  return user;
}

std::string_view User::apply(std::string_view rule) {
  if (rule.empty()) return {};
  const std::string word = to_lower(rule);
  if (word == "on" || word == "off") {
    is_on = word == "on";
  } else if (word == "nopass" || word == "resetpass") {
    needs_password = word == "resetpass";
    password_hashes.clear();
  } else if (word == "sanitize-payload" || word == "skip-sanitize-payload") {
    skips_sanitizing = word.starts_with("skip");
  } else if (word == "clearselectors") {
    selectors.resize(1);
  } else if (word == "reset") {
    *this = {.created = created};
  } else if (rule.front() == '#' || rule.front() == '!' || rule.front() == '?') {
    return change_password(*this, rule.front(), rule.substr(1));
  } else if (rule.front() == '(' && rule.back() == ')') {
    return add_selector(*this, rule.substr(1, rule.size() - 2));
  } else {
    return selectors.front().apply(rule);
  }
  return {};
}

std::vector<std::string_view> User::flags() const {
  std::vector<std::string_view> all{is_on ? "on" : "off"};
  if (!needs_password) all.emplace_back("nopass");
  all.emplace_back(skips_sanitizing ? "skip-sanitize-payload" : "sanitize-payload");
  return all;
}

std::string User::rules() const { return joined_rules(*this, ' '); }

bool User::accepts(std::string_view password_hash) const {
  const bool has_it = has_password_hash(password_hashes, password_hash);
  return is_on && (has_it || !needs_password);
}

bool User::may_do_everything() const {
  const Selector& first = selectors.front();
  return first.has_all_keys && first.has_all_channels && first.has_all_commands &&
         first.commands.empty();
}

std::string_view shown_rule(std::string_view rule) {
  char before = ' ';
  for (const char letter : rule) {
    const bool begins_word = before == ' ' || before == '(';
    if (begins_word && std::string_view{"<>#!?"}.contains(letter)) return "(redacted)";
    before = letter;
  }
  return rule.substr(0, kShownRuleBytesMax);
}

std::string refusal_of_rule(std::string_view rule, std::string_view why) {
  return std::string{"ERR Error in ACL SETUSER modifier '"}
      .append(shown_rule(rule))
      .append("': ")
      .append(why);
}

std::string refusal_of_name_or_size(std::string_view name, std::size_t rule_bytes) {
  if (!is_one_word(name)) return "ERR Usernames can't contain spaces or null characters";
  if (name.empty() || name.size() > kUserNameBytesMax)
    return "ERR the name of a user has 1 to " + std::to_string(kUserNameBytesMax) + " bytes";
  if (rule_bytes <= kUserBytesMax) return {};
  return "ERR the rules of a user have at most " + std::to_string(kUserBytesMax >> 10) +
         " KiB; use patterns and categories";
}

}  // namespace proa::kv
