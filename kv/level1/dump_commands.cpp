#include <utility>

#include "kv/rdb/dump.hpp"
#include "kv/integer.hpp"
#include "kv/level1/command_arguments.hpp"

// DUMP and RESTORE.

namespace proa::server {
namespace {

constexpr std::int64_t kFrequencyMax = 255;

/// IDLETIME or FREQ, which exclude each other: `chosen` is the one that came before. They are
/// checked and have no effect.
std::optional<kv::Refusal> check_use(ByteView name, ByteView value, std::string_view& chosen) {
  const auto is = [&](std::string_view word) {
    return same_word(name, word) && (chosen.empty() || chosen == word);
  };
  const bool is_idle_time = is("IDLETIME");
  if (!is_idle_time && !is("FREQ")) return syntax_error();
  chosen = is_idle_time ? "IDLETIME" : "FREQ";
  const auto number = kv::parse_integer(text_of(value));
  if (!number) return no_integer();
  if (is_idle_time && *number < 0) return kv::Refusal{"ERR Invalid IDLETIME value, must be >= 0"};
  if (!is_idle_time && (*number < 0 || *number > kFrequencyMax))
    return kv::Refusal{"ERR Invalid FREQ value, must be >= 0 and <= 255"};
  return std::nullopt;
}

}  // namespace

DataRequest parse_dump(Arguments arguments) {
  return query_of_keys(kv::QueryKind::dump, arguments.subspan(1));
}

DataRequest parse_restore(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  kv::RestoreCommand command{.key = arguments[1]};
  TimeForm form = kMilliseconds;
  std::string_view use;
  for (std::size_t at = 4; at < arguments.size(); ++at) {
    if (same_word(arguments[at], "REPLACE")) {
      command.replace = true;
    } else if (same_word(arguments[at], "ABSTTL")) {
      form = kUnixMilliseconds;
    } else {
      if (at + 1 == arguments.size()) return syntax_error();
      if (auto refusal = check_use(arguments[at], arguments[at + 1], use))
        return std::move(*refusal);
      ++at;
    }
  }
  const auto time = kv::parse_integer(text_of(arguments[2]));
  if (!time) return no_integer();
  const auto expiry = *time >= 0 ? expiry_of(*time, form) : std::nullopt;
  if (!expiry) return kv::Refusal{"ERR Invalid TTL value, must be >= 0"};
  if (*time > 0) command.expiry = *expiry;
  auto value = kv::restored(arguments[3]);
  if (auto* const refusal = std::get_if<kv::Refusal>(&value)) return std::move(*refusal);
  command.value = std::get<SharedBytes>(std::move(value));
  return kv::Command{std::move(command)};
}

}  // namespace proa::server
