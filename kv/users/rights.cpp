#include "kv/users/rights.hpp"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "kv/pattern.hpp"
#include "kv/users/key_access.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

/// The patterns of a user may take so many steps for a command, and some more for each byte of a
/// key or channel; see matches(). The check runs on the loop.
constexpr std::size_t kRightsStepsMax = std::size_t{1} << 24;
constexpr std::size_t kRightsStepsPerByte = 4;
constexpr std::size_t kDeniedNameBytesMax = 1024;  ///< in a text

bool rule_names(std::string_view name, const Command& row, Args args) {
  if (name == row.name) return true;
  const auto is_below = [](std::string_view whole, std::string_view command) {
    return whole.size() > command.size() && whole[command.size()] == '|' &&
           whole.starts_with(command);
  };
  if (is_below(row.name, name)) return true;
  return args.size() > 1 && is_below(name, row.name) &&
         equal_ignoring_case(name.substr(row.name.size() + 1), args[1]);
}

/// Checks one command against selectors.
class RightsCheck {
 public:
  RightsCheck(const Command& row, Args args) : row_(row), args_(args) {}

  std::optional<Denial> against(const Selector& selector) {
    if (!allows_command(selector)) return Denial{.object = row_.name};
    std::optional<Denial> denial = selector.has_all_keys ? std::nullopt : denied_key(selector);
    if (!denial && !selector.has_all_channels) denial = denied_channel(selector);
    if (denial && steps_left_ == 0) denial->reason = Denial::Reason::slow_patterns;
    return denial || selector.has_all_keys ? denial : denied_sort_option(selector);
  }

 private:
  bool allows_command(const Selector& selector) const {
    if (row_.has(kNoAuth)) return true;
    Categories categories = 0;
    for (const Selector::CommandRule& rule : selector.commands | std::views::reverse) {
      if (rule.category != 0 && categories == 0) categories = categories_of(row_);
      if ((rule.category & categories) != 0 || rule_names(rule.name, row_, args_))
        return rule.allows;
    }
    return selector.has_all_commands;
  }

  std::optional<Denial> denied_key(const Selector& selector) {
    if (row_.access == "not_key") return std::nullopt;
    if (keys_.empty()) row_.find_keys(args_, keys_);
    for (std::size_t key = 0; key < keys_.size(); ++key) {
      const std::string_view access = access_to_key(row_, args_, key);
      const bool reads = access.contains("access");
      const bool writes =
          access.contains("update") || access.contains("insert") || access.contains("delete");
      const std::string_view name = args_[keys_[key]];
      add_steps_for(name);
      const auto allows = [&](const Selector::KeyPattern& one) {
        return (one.reads || !reads) && (one.writes || !writes) && fits(one.pattern, name);
      };
      if (std::ranges::none_of(selector.keys, allows))
        return Denial{.reason = Denial::Reason::key, .object = name, .position = keys_[key]};
    }
    return std::nullopt;
  }

  std::optional<Denial> denied_channel(const Selector& selector) {
    if (row_.group != Group::pubsub) return std::nullopt;
    const bool is_pattern = row_.name == "psubscribe";
    std::size_t end = row_.name == "publish" || row_.name == "spublish" ? 2 : 0;
    if (is_pattern || row_.name == "subscribe" || row_.name == "ssubscribe") end = args_.size();
    for (std::size_t at = 1; at < end; ++at) {
      const std::string_view name = args_[at];
      add_steps_for(name);
      const auto allows = [&](const std::string& pattern) {
        return is_pattern ? take_step() && pattern == name : fits(pattern, name);
      };
      if (std::ranges::none_of(selector.channels, allows))
        return Denial{.reason = Denial::Reason::channel, .object = name, .position = at};
    }
    return std::nullopt;
  }

  std::optional<Denial> denied_sort_option(const Selector& selector) const {
    const std::string_view option = sort_option_with_keys(row_, args_);
    const auto reads_all = [](const Selector::KeyPattern& one) {
      return one.reads && one.pattern == "*";
    };
    if (option.empty() || std::ranges::any_of(selector.keys, reads_all)) return std::nullopt;
    return Denial{.reason = Denial::Reason::sort_option, .object = option};
  }

  void add_steps_for(std::string_view name) {
    if (steps_left_ > 0) steps_left_ += kRightsStepsPerByte * (name.size() + 1);
  }
  bool take_step() {
    if (steps_left_ > 0) --steps_left_;
    return steps_left_ > 0;
  }
  bool fits(std::string_view pattern, std::string_view name) {
    return take_step() && matches(pattern, name, steps_left_);
  }

  const Command& row_;
  Args args_;
  std::vector<std::size_t> keys_ = {};
  std::size_t steps_left_ = kRightsStepsMax;
};

}  // namespace

std::string Denial::text(std::string_view user, bool names_object) const {
  const std::string name{object.substr(0, kDeniedNameBytesMax)};
  if (reason == Reason::sort_option)
    return name + " option of SORT denied due to insufficient ACL permissions.";
  const std::string start = "User " + std::string{user};
  if (reason == Reason::slow_patterns)
    return start + " has patterns that take too long for these keys or channels; send fewer";
  if (reason == Reason::command)
    return start + " has no permissions to run the '" + name + "' command";
  const std::string kind = reason == Reason::key ? "key" : "channel";
  if (!names_object) return "No permissions to access a " + kind;
  return start + " has no permissions to access the '" + name + "' " + kind;
}

std::optional<Denial> denial_of(const User& user, const Command& row, Args args) {
  RightsCheck check{row, args};
  Denial reported{.object = row.name};
  for (const Selector& selector : user.selectors) {
    const std::optional<Denial> denial = check.against(selector);
    if (!denial) return std::nullopt;
    if (std::pair{reported.reason, reported.position} < std::pair{denial->reason, denial->position})
      reported = *denial;
  }
  return reported;
}

bool may_listen_to(const User& user, std::string_view name, bool is_pattern) {
  std::size_t steps_left = kRightsStepsMax;
  const auto allows = [&](const std::string& pattern) {
    return is_pattern ? pattern == name : matches(pattern, name, steps_left);
  };
  return std::ranges::any_of(user.selectors, [&](const Selector& selector) {
    return selector.has_all_channels || std::ranges::any_of(selector.channels, allows);
  });
}

std::string ScriptRights::refusal_of(const Definitions& definitions, std::string_view user,
                                     const Command& row, Args args) {
  const std::shared_ptr<const Hash>& texts = definitions.of(Defined::user);
  if (texts->empty() && user == kDefaultUser) return {};
  users_.set_texts(texts);
  const std::shared_ptr<const User> found = users_.find(user);
  const std::optional<Denial> denial =
      found == nullptr ? Denial{.object = row.name} : denial_of(*found, row, args);
  return denial ? denial->text(user) : std::string{};
}

}  // namespace proa::kv
