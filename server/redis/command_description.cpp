#include "server/redis/command_description.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <initializer_list>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/commands/syntax.hpp"
#include "kv/users/categories.hpp"
#include "kv/users/key_access.hpp"
#include "server/redis/server_command.hpp"

namespace proa::server {
namespace {

using Words = std::vector<std::string_view>;

constexpr auto kFlagNames =
    std::to_array<std::pair<kv::Flags, std::string_view>>({{kv::kWrite, "write"},
                                                           {kv::kReadOnly, "readonly"},
                                                           {kv::kDenyOom, "denyoom"},
                                                           {kv::kAdmin, "admin"},
                                                           {kv::kPubSub, "pubsub"},
                                                           {kv::kNoScript, "noscript"},
                                                           {kv::kBlocking, "blocking"},
                                                           {kv::kLoading, "loading"},
                                                           {kv::kStale, "stale"},
                                                           {kv::kSkipMonitor, "skip_monitor"},
                                                           {kv::kSkipSlowLog, "skip_slowlog"},
                                                           {kv::kFast, "fast"},
                                                           {kv::kNoAuth, "no_auth"},
                                                           {kv::kNoMulti, "no_multi"},
                                                           {kv::kAllowBusy, "allow_busy"}});

/// By kv::Group.
constexpr auto kGroupNames = std::to_array<std::string_view>(
    {"generic", "string", "list", "set", "sorted-set", "hash", "stream", "bitmap", "hyperloglog",
     "geo", "pubsub", "transactions", "connection", "server", "scripting", "cluster", "sentinel"});
static_assert(kGroupNames.size() == std::to_underlying(kv::Group::sentinel) + 1);

/// A key spec of kv::KeyPlaces::find, so that clients of a cluster can find these keys themselves.
struct KeysAfterWord {
  std::string_view command = {};
  std::size_t spec = 0;
  std::string_view word = {};
  int search_from = 0;
  bool takes_half_of_rest = false;  ///< otherwise one key follows
};
constexpr auto kKeysAfterWords =
    std::to_array<KeysAfterWord>({{"georadius", 1, "STORE", 6},
                                  {"georadius", 2, "STOREDIST", 6},
                                  {"georadiusbymember", 1, "STORE", 5},
                                  {"georadiusbymember", 2, "STOREDIST", 5},
                                  {"xread", 0, "STREAMS", 1, true},
                                  {"xreadgroup", 0, "STREAMS", 4, true}});

Words split_text(std::string_view text, std::string_view separator) {
  Words words;
  for (const auto word : std::views::split(text, separator))
    words.emplace_back(word);
  return words;
}

void write_simple_set(kv::ReplyWriter& out, const Words& words) {
  out.set(words.size());
  for (const std::string_view word : words)
    out.simple(word);
}

Words flag_names_of(const kv::Command& row) {
  Words names;
  for (const auto& [flag, name] : kFlagNames) {
    if (flag == kv::kNoMulti && kv::runs_a_script(row)) names.emplace_back("no_mandatory_keys");
    if (row.has(flag)) names.push_back(name);
  }
  if (row.keys.count_at > 0 || row.keys.find != nullptr) names.emplace_back("movablekeys");
  return names;
}

void write_categories(kv::ReplyWriter& out, const kv::Command& row) {
  const kv::Categories categories = kv::categories_of(row);
  out.set(static_cast<std::size_t>(std::popcount(categories)));
  for (const std::string_view name : kv::kCategoryNames)
    if ((kv::category_named(name) & categories) != 0) out.simple("@" + std::string{name});
}

/// So many of the first key specs are for the range of kv::KeyPlaces. Each but the last has one
/// key.
std::size_t range_specs_of(const kv::Command& row, std::size_t specs) {
  if (row.keys.first == 0) return 0;
  if (row.keys.find != nullptr) return 1;
  return row.keys.count_at > 0 ? specs - 1 : specs;
}

void write_key_search(kv::ReplyWriter& out, std::string_view type,
                      std::initializer_list<std::pair<std::string_view, int>> numbers) {
  out.map(2);
  out.bulk("type");
  out.bulk(type);
  out.bulk("spec");
  out.map(numbers.size());
  for (const auto& [name, number] : numbers) {
    out.bulk(name);
    out.integer(number);
  }
}

/// Both searches of a key spec. False: there is no such spec.
bool write_search_for_word(kv::ReplyWriter& out, std::string_view command, std::size_t spec) {
  const auto* const found = std::ranges::find_if(kKeysAfterWords, [&](const KeysAfterWord& one) {
    return one.command == command && one.spec == spec;
  });
  if (found == kKeysAfterWords.end()) return false;
  out.map(2);
  out.bulk("type");
  out.bulk("keyword");
  out.bulk("spec");
  out.map(2);
  out.bulk("keyword");
  out.bulk(found->word);
  out.bulk("startfrom");
  out.integer(found->search_from);
  out.bulk("find_keys");
  const bool is_half = found->takes_half_of_rest;
  write_key_search(out, "range",
                   {{"lastkey", is_half ? -1 : 0}, {"keystep", 1}, {"limit", is_half ? 2 : 0}});
  return true;
}

void write_key_specs(kv::ReplyWriter& out, const kv::Command& row) {
  const Words uses = split_text(row.access, "; ");
  const std::size_t ranges = range_specs_of(row, uses.size());
  const kv::KeyPlaces& keys = row.keys;
  out.set(uses.size());
  for (std::size_t i = 0; i < uses.size(); ++i) {
    const int first = i < ranges ? keys.first + static_cast<int>(i) : keys.count_at;
    out.map(3);
    out.bulk("flags");
    write_simple_set(out, split_text(uses[i], " "));
    out.bulk("begin_search");
    if (write_search_for_word(out, row.name, i)) continue;
    first > 0 ? write_key_search(out, "index", {{"index", first}})
              : write_key_search(out, "unknown", {});
    out.bulk("find_keys");
    if (i < ranges) {
      const int last = keys.last < 0 ? keys.last : keys.last - first;
      write_key_search(
          out, "range",
          {{"lastkey", i + 1 < ranges ? 0 : last}, {"keystep", keys.step}, {"limit", 0}});
    } else if (first > 0) {
      write_key_search(out, "keynum",
                       {{"keynumidx", 0}, {"firstkey", 1}, {"keystep", keys.count_step}});
    } else {
      write_key_search(out, "unknown", {});
    }
  }
}

class ArgumentWriter {
 public:
  ArgumentWriter(kv::ReplyWriter& out, std::size_t key_specs)
      : out_(out), last_key_spec_(std::max<std::size_t>(key_specs, 1) - 1) {}

  void write(const std::vector<kv::SyntaxPart>& arguments) {
    out_.bulk("arguments");
    out_.array(arguments.size());
    for (const kv::SyntaxPart& argument : arguments)
      write(argument);
  }

 private:
  void write(const kv::SyntaxPart& argument) {
    Words flags;
    if (argument.is_optional) flags.emplace_back("optional");
    if (argument.is_repeated) flags.emplace_back("multiple");
    const bool is_key = argument.type == "key";
    const std::array facts{is_key, !argument.token.empty(), !flags.empty()};
    out_.map(3 + static_cast<std::size_t>(std::ranges::count(facts, true)));
    write_field("name", argument.name);
    write_field("type", argument.type);
    if (argument.parts.empty()) write_field("display_text", argument.name);
    if (is_key) {
      out_.bulk("key_spec_index");
      out_.count(std::min(keys_++, last_key_spec_));
    }
    if (!argument.token.empty()) write_field("token", argument.token);
    if (!flags.empty()) {
      out_.bulk("flags");
      write_simple_set(out_, flags);
    }
    if (!argument.parts.empty()) write(argument.parts);
  }
  void write_field(std::string_view name, std::string_view value) {
    out_.bulk(name);
    out_.bulk(value);
  }

  kv::ReplyWriter& out_;
  std::size_t last_key_spec_;
  std::size_t keys_ = 0;  ///< written
};

}  // namespace

void write_key_access(kv::ReplyWriter& out, const kv::Command& row, kv::Args args,
                      std::size_t key) {
  write_simple_set(out, split_text(kv::access_to_key(row, args, key), " "));
}

void write_command_info(kv::ReplyWriter& out, const kv::Command& row) {
  out.array(10);
  out.bulk(row.name);
  out.integer(row.arity);
  write_simple_set(out, flag_names_of(row));
  out.integer(row.keys.first);
  out.integer(row.keys.last);
  out.integer(row.keys.step);
  write_categories(out, row);
  const Words tips = split_text(row.tips, " ");
  out.set(tips.size());
  for (const std::string_view tip : tips)
    out.bulk(tip);
  write_key_specs(out, row);
  const std::vector<const kv::Command*> subcommands = subcommands_of(row);
  subcommands.empty() ? out.set(0) : out.array(subcommands.size());
  for (const kv::Command* const one : subcommands)
    write_command_info(out, *one);
}

void write_command_docs(kv::ReplyWriter& out, const kv::Command& row) {
  const std::vector<const kv::Command*> subcommands = subcommands_of(row);
  out.bulk(row.name);
  out.map(std::size_t{3} + (subcommands.empty() ? 0 : 1) + (row.syntax.empty() ? 0 : 1));
  out.bulk("summary");
  out.bulk(row.summary);
  out.bulk("since");
  out.bulk(row.since);
  out.bulk("group");
  out.bulk(kGroupNames.at(std::to_underlying(row.group)));
  if (!row.syntax.empty())
    ArgumentWriter{out, split_text(row.access, "; ").size()}.write(kv::parse_syntax(row.syntax));
  if (subcommands.empty()) return;
  out.bulk("subcommands");
  out.map(subcommands.size());
  for (const kv::Command* const one : subcommands)
    write_command_docs(out, *one);
}

}  // namespace proa::server
