#include "kv/settings.hpp"

#include <algorithm>
#include <array>
#include <expected>
#include <utility>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

/// The error is the end of Redis's text.
using SettingSet = std::expected<void, std::string>;

/// In the order of EvictionPolicy.
constexpr auto kPolicyNames = std::to_array<std::string_view>(
    {"noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-lrm", "allkeys-random", "volatile-lru",
     "volatile-lfu", "volatile-lrm", "volatile-random", "volatile-ttl"});

/// In the order of EventClass. The last one stands for modules, which have no events here.
constexpr std::string_view kEventLetters = "g$lszhtxenocd";
constexpr std::uint32_t bit_of_event(char letter) { return 1U << kEventLetters.find(letter); }
constexpr std::uint32_t kEventsOfA = (bit_of_event('n') - 1) | bit_of_event('d');

SettingSet set_events(Settings& settings, std::string_view value) {
  std::uint32_t classes = 0;
  for (const char letter : value) {
    if (letter == 'm') return std::unexpected{"reads have no events, so class m is not supported"};
    if (letter == 'K' || letter == 'E') continue;
    if (letter != 'A' && !kEventLetters.contains(letter))
      return std::unexpected{"Invalid event class character. Use 'Ag$lshzxeKEtdnoc'."};
    classes |= letter == 'A' ? kEventsOfA : bit_of_event(letter);
  }
  settings.event_classes = classes;
  settings.keyspace_events = value.contains('K');
  settings.keyevent_events = value.contains('E');
  return {};
}

std::string events_shown(const Settings& settings) {
  const bool has_all = (settings.event_classes & kEventsOfA) == kEventsOfA;
  std::string text = has_all ? "A" : "";
  for (const char letter : std::string_view{has_all ? "noc" : "g$lshzxetdnoc"})
    if ((settings.event_classes & bit_of_event(letter)) != 0) text += letter;
  return text + (settings.keyspace_events ? "K" : "") + (settings.keyevent_events ? "E" : "");
}

SettingSet set_memory_max(Settings& settings, std::string_view value) {
  constexpr auto kUnits =
      std::to_array<std::pair<std::string_view, std::int64_t>>({{"", 1},
                                                                {"b", 1},
                                                                {"k", 1000},
                                                                {"kb", 1 << 10},
                                                                {"m", 1'000'000},
                                                                {"mb", 1 << 20},
                                                                {"g", 1'000'000'000},
                                                                {"gb", 1 << 30}});
  const std::size_t digits = std::min(value.find_first_not_of("0123456789"), value.size());
  const std::optional<std::int64_t> number = parse_integer(value.substr(0, digits));
  for (const auto& [unit, bytes] : kUnits) {
    if (!number || !equal_ignoring_case(value.substr(digits), unit) || *number > INT64_MAX / bytes)
      continue;
    settings.memory_max = static_cast<std::uint64_t>(*number * bytes);
    return {};
  }
  return std::unexpected{"argument must be a memory value"};
}

SettingSet set_policy(Settings& settings, std::string_view value) {
  const auto* const found = std::ranges::find(kPolicyNames, to_lower(value));
  if (found == kPolicyNames.end()) {
    std::string names;
    for (const std::string_view name : kPolicyNames)
      names.append(names.empty() ? "" : ", ").append(name);
    return std::unexpected{"argument(s) must be one of the following: " + names};
  }
  settings.policy = static_cast<EvictionPolicy>(found - kPolicyNames.begin());
  return {};
}

template <class Number>
SettingSet set_number(Number& setting, std::string_view value, std::int64_t min,
                      std::int64_t max = INT64_MAX) {
  const std::optional<std::int64_t> number = parse_integer(value);
  if (!number) return std::unexpected{"argument couldn't be parsed into an integer"};
  if (*number < min || *number > max) {
    return std::unexpected{"argument must be between " + std::to_string(min) + " and " +
                           std::to_string(max) + " inclusive"};
  }
  setting = static_cast<Number>(*number);
  return {};
}

struct SettingRow {
  std::string_view name = {};
  SettingSet (*set)(Settings&, std::string_view) = nullptr;
  std::string (*shown)(const Settings&) = nullptr;
};

constexpr std::string_view kScriptTimeSetting = "busy-reply-threshold";
constexpr std::string_view kScriptTimeAlias = "lua-time-limit";
constexpr std::int64_t kScriptMillisecondsMax = 600'000;

constexpr auto kSettingRows = std::to_array<SettingRow>({
    {kScriptTimeSetting,
     [](Settings& all, std::string_view value) {
       return set_number(all.script_milliseconds_max, value, 1, kScriptMillisecondsMax);
     },
     [](const Settings& all) { return std::to_string(all.script_milliseconds_max); }},
    {"maxmemory", set_memory_max,
     [](const Settings& all) { return std::to_string(all.memory_max.value_or(0)); }},
    {"maxmemory-policy", set_policy,
     [](const Settings& all) { return std::string{kPolicyNames[std::to_underlying(all.policy)]}; }},
    {"notify-keyspace-events", set_events, events_shown},
    {"slowlog-log-slower-than",
     [](Settings& all, std::string_view value) {
       return set_number(all.slow_microseconds, value, -1);
     },
     [](const Settings& all) { return std::to_string(all.slow_microseconds); }},
    {"slowlog-max-len",
     [](Settings& all, std::string_view value) {
       return set_number(all.slow_commands_max, value, 0);
     },
     [](const Settings& all) { return std::to_string(all.slow_commands_max); }},
});

}  // namespace

std::map<std::string, std::string> Settings::shown() const {
  std::map<std::string, std::string> all;
  for (const SettingRow& row : kSettingRows)
    all.emplace(row.name, row.shown(*this));
  all.emplace(kScriptTimeAlias, std::to_string(script_milliseconds_max));
  if (!memory_max) all.erase("maxmemory");
  return all;
}

Result<void> Settings::set(std::string_view name, std::string_view value) {
  constexpr std::size_t kShownBytesMax = 128;
  const std::string given{name.substr(0, kShownBytesMax)};
  const std::string lower = to_lower(given);
  const std::string_view wanted = lower == kScriptTimeAlias ? kScriptTimeSetting : lower;
  const auto* const row = std::ranges::find(kSettingRows, wanted, &SettingRow::name);
  if (row == kSettingRows.end()) {
    return fail(Errc::invalid_config,
                "ERR Unknown option or number of arguments for CONFIG SET - '" + given + "'");
  }
  if (const SettingSet done = row->set(*this, value); !done) {
    return fail(Errc::invalid_config, "ERR CONFIG SET failed (possibly related to argument '" +
                                          given + "') - " + done.error());
  }
  changed[std::string{row->name}] = row->shown(*this);
  return {};
}

}  // namespace proa::kv
