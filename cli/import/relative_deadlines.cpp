#include "cli/import/relative_deadlines.hpp"

#include <algorithm>
#include <utility>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::cli {
namespace {

/// A word that is no number stays, and gets its error from the command.
void add_to_now(std::string& word, bool has_seconds, kv::UnixTime now) {
  const std::optional<std::int64_t> lifetime = kv::parse_integer(word);
  if (!lifetime) return;
  const std::int64_t factor = has_seconds ? 1000 : 1;
  const std::int64_t most = kv::kDurationMax / factor;
  word = std::to_string(now.milliseconds + std::clamp(*lifetime, -most, most) * factor);
}

}  // namespace

void make_deadline_absolute(std::vector<std::string>& words, kv::UnixTime now) {
  const auto position_of = [&](std::string_view option, std::size_t at) {
    while (at < words.size() && !equal_ignoring_case(words[at], option))
      ++at;
    return at;
  };
  std::string& name = words.front();
  if ((name == "expire" || name == "pexpire") && words.size() == 3) {
    add_to_now(words[2], name == "expire", now);
    name = "pexpireat";
  } else if ((name == "setex" || name == "psetex") && words.size() == 4) {
    add_to_now(words[2], name == "setex", now);
    name = "set";
    std::swap(words[2], words[3]);
    words.insert(words.begin() + 3, "PXAT");
  } else if (name == "set") {
    const std::size_t at = std::min(position_of("EX", 3), position_of("PX", 3));
    const bool has_condition = at > 3 && to_lower(words[at - 1]).starts_with("if");
    if (at + 1 >= words.size() || has_condition) return;
    add_to_now(words[at + 1], equal_ignoring_case(words[at], "EX"), now);
    words[at] = "PXAT";
  } else if (name == "restore" && words.size() >= 4 && words[2] != "0" &&
             position_of("ABSTTL", 4) == words.size()) {
    add_to_now(words[2], /*has_seconds=*/false, now);
    words.emplace_back("ABSTTL");
  }
}

}  // namespace proa::cli
