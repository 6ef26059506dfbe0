#include "kv/users/key_access.hpp"

#include <algorithm>
#include <cstdint>
#include <initializer_list>

#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

/// For a row with `variable_flags`.
std::string_view access_by_options(const Command& row, Args args) {
  const auto has_word_from = [args](std::size_t first,
                                    std::initializer_list<std::string_view> words) {
    const Args rest = args.subspan(std::min(first, args.size()));
    return std::ranges::find_first_of(rest, words, equal_ignoring_case) != rest.end();
  };
  if (row.name == "set") return has_word_from(3, {"get"}) ? "RW access update" : "OW update";
  if (row.name == "bitfield")
    return has_word_from(2, {"set", "incrby"}) ? "RW access update" : "RO access";
  return row.access.substr(0, row.access.rfind(' '));
}

}  // namespace

std::string_view access_to_key(const Command& row, Args args, std::size_t key) {
  constexpr std::string_view kSeparator = "; ";
  if (row.access.ends_with("variable_flags")) return access_by_options(row, args);
  const bool is_found = row.keys.find != nullptr && key > 0;
  std::string_view rest = row.access;
  for (std::size_t left = is_found ? SIZE_MAX : key; left > 0 && rest.contains(kSeparator); --left)
    rest.remove_prefix(rest.find(kSeparator) + kSeparator.size());
  return rest.substr(0, rest.find(kSeparator));
}

std::string_view sort_option_with_keys(const Command& row, Args args) {
  if (row.name != "sort" && row.name != "sort_ro") return {};
  for (std::size_t at = 2; at + 1 < args.size(); ++at) {
    const std::string_view word = args[at];
    if (equal_ignoring_case(word, "get")) return "GET";
    if (equal_ignoring_case(word, "by") && args[++at].contains('*')) return "BY";
    if (equal_ignoring_case(word, "store")) ++at;
  }
  return {};
}

}  // namespace proa::kv
