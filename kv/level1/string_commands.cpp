#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kv/integer.hpp"
#include "kv/level1/limits.hpp"
#include "kv/level1/command_arguments.hpp"
#include "server/redis/command_table.hpp"

// Commands on the values of keys.

namespace proa::server {
namespace {

DataRequest add(ByteView key, std::int64_t by) {
  if (key.size() > kv::kKeyBytesMax) return key_too_long();
  return kv::Command{kv::AddCommand{.key = key, .by = by}};
}

DataRequest set_after(Arguments arguments, TimeForm form, std::string_view name) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  const auto time = kv::parse_integer(text_of(arguments[2]));
  if (!time) return no_integer();
  const auto expiry = *time > 0 ? expiry_of(*time, form) : std::nullopt;
  if (!expiry) return invalid_expire_time(name);
  return kv::Command{kv::SetCommand{.key = arguments[1], .value = arguments[3], .expiry = *expiry}};
}

DataRequest set_many(Arguments arguments, std::string_view name) {
  if (arguments.size() % 2 == 0) return kv::Refusal{wrong_arity_text(name)};
  kv::SetManyCommand command;
  command.pairs.reserve(arguments.size() / 2);
  for (std::size_t i = 1; i < arguments.size(); i += 2) {
    if (arguments[i].size() > kv::kKeyBytesMax) return key_too_long();
    command.pairs.emplace_back(arguments[i], arguments[i + 1]);
  }
  return kv::Command{std::move(command)};
}

constexpr std::array<std::pair<std::string_view, kv::SetWhen>, 2> kConditions = {
    {{"NX", kv::SetWhen::missing}, {"XX", kv::SetWhen::present}}};
constexpr std::array<std::pair<std::string_view, kv::SetWhen>, 2> kComparisons = {
    {{"IFEQ", kv::SetWhen::equal}, {"IFNE", kv::SetWhen::unequal}}};

/// Applies the option of SET at `at`, other than those for the expiry, and moves `at` to its last
/// argument. False: it is unknown or contradicts an earlier one.
bool take_option(Arguments arguments, std::size_t& at, kv::SetCommand& into) {
  if (same_word(arguments[at], "GET")) {
    into.reply_old_value = true;
    return true;
  }
  const auto may_be = [&into](kv::SetWhen when) {
    return into.when == kv::SetWhen::always || into.when == when;
  };
  for (const auto& [word, when] : kConditions) {
    if (!same_word(arguments[at], word) || !may_be(when)) continue;
    into.when = when;
    return true;
  }
  for (const auto& [word, when] : kComparisons) {
    const bool fits = into.when == kv::SetWhen::always && at + 1 < arguments.size();
    if (!same_word(arguments[at], word) || !fits) continue;
    into.when = when;
    into.compare = arguments[++at];
    return true;
  }
  return false;
}

struct CommonForm {
  bool length = false;
  bool ranges = false;
  bool sizes = false;
  std::int64_t bytes_min = 0;
};

std::optional<kv::Refusal> take_common_options(Arguments options, CommonForm& into) {
  for (std::size_t at = 0; at < options.size(); ++at) {
    if (same_word(options[at], "LEN")) {
      into.length = true;
    } else if (same_word(options[at], "IDX")) {
      into.ranges = true;
    } else if (same_word(options[at], "WITHMATCHLEN")) {
      into.sizes = true;
    } else if (same_word(options[at], "MINMATCHLEN") && at + 1 < options.size()) {
      const auto bytes = kv::parse_integer(text_of(options[++at]));
      if (!bytes) return no_integer();
      into.bytes_min = *bytes;
    } else {
      return syntax_error();
    }
  }
  return std::nullopt;
}

}  // namespace

DataRequest parse_get(Arguments arguments) {
  return query_of_keys(kv::QueryKind::value, arguments.subspan(1));
}

DataRequest parse_set(Arguments arguments) {
  kv::SetCommand command{.key = arguments[1], .value = arguments[2]};
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  if (arguments.size() == 3) return kv::Command{command};
  ExpiryOption expiry{"KEEPTTL", {.kind = kv::ExpiryKind::keep}};
  for (std::size_t at = 3; at < arguments.size(); ++at) {
    if (!take_option(arguments, at, command) && !expiry.take(arguments, at)) return syntax_error();
  }
  auto value = expiry.value("set", {});
  if (auto* const refusal = std::get_if<kv::Refusal>(&value)) return std::move(*refusal);
  command.expiry = std::get<kv::Expiry>(value);
  return kv::Command{command};
}

DataRequest parse_getset(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  return kv::Command{
      kv::SetCommand{.key = arguments[1], .value = arguments[2], .reply_old_value = true}};
}

DataRequest parse_incr(Arguments arguments) { return add(arguments[1], 1); }
DataRequest parse_decr(Arguments arguments) { return add(arguments[1], -1); }

DataRequest parse_incrby(Arguments arguments) {
  const auto by = kv::parse_integer(text_of(arguments[2]));
  if (!by) return no_integer();
  return add(arguments[1], *by);
}

DataRequest parse_decrby(Arguments arguments) {
  const auto by = kv::parse_integer(text_of(arguments[2]));
  if (!by) return no_integer();
  if (*by == INT64_MIN) return kv::Refusal{"ERR decrement would overflow"};
  return add(arguments[1], -*by);
}

DataRequest parse_mget(Arguments arguments) {
  return query_of_keys(kv::QueryKind::values, arguments.subspan(1));
}

DataRequest parse_mset(Arguments arguments) { return set_many(arguments, "mset"); }

DataRequest parse_msetnx(Arguments arguments) {
  DataRequest request = set_many(arguments, "msetnx");
  if (auto* const command = std::get_if<kv::Command>(&request))
    std::get<kv::SetManyCommand>(*command).only_if_all_missing = true;
  return request;
}

DataRequest parse_setnx(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  return kv::Command{kv::SetCommand{.key = arguments[1],
                                    .value = arguments[2],
                                    .when = kv::SetWhen::missing,
                                    .reply_count = true}};
}

DataRequest parse_setex(Arguments arguments) { return set_after(arguments, kSeconds, "setex"); }
DataRequest parse_psetex(Arguments arguments) {
  return set_after(arguments, kMilliseconds, "psetex");
}

DataRequest parse_getdel(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1))) return key_too_long();
  return kv::Command{kv::DeleteCommand{.keys = {arguments[1]}, .reply_old_value = true}};
}

DataRequest parse_getex(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  if (arguments.size() == 2) return parse_get(arguments);
  ExpiryOption option{"PERSIST", {}};
  for (std::size_t at = 2; at < arguments.size(); ++at) {
    if (!option.take(arguments, at)) return syntax_error();
  }
  auto value = option.value("getex", {});
  if (auto* const refusal = std::get_if<kv::Refusal>(&value)) return std::move(*refusal);
  return kv::Command{kv::SetDeadlineCommand{
      .key = arguments[1], .expiry = std::get<kv::Expiry>(value), .reply_value = true}};
}

DataRequest parse_delex(Arguments arguments) {
  if (arguments.size() != 2 && arguments.size() != 4) return kv::Refusal{wrong_arity_text("delex")};
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  kv::DeleteCommand command{.keys = {arguments[1]}};
  if (arguments.size() == 2) return kv::Command{std::move(command)};
  const auto* const comparison = std::ranges::find_if(
      kComparisons, [&](const auto& one) { return same_word(arguments[2], one.first); });
  if (comparison == kComparisons.end()) return syntax_error();
  command.when = comparison->second;
  command.compare = arguments[3];
  return kv::Command{std::move(command)};
}

DataRequest parse_getrange(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  const auto first = kv::parse_integer(text_of(arguments[2]));
  const auto last = kv::parse_integer(text_of(arguments[3]));
  if (!first || !last) return no_integer();
  return kv::Query{
      .kind = kv::QueryKind::range, .keys = {arguments[1]}, .numbers = {*first, *last}};
}

DataRequest parse_setrange(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  const auto offset = kv::parse_integer(text_of(arguments[2]));
  if (!offset) return no_integer();
  if (*offset < 0) return kv::Refusal{"ERR offset is out of range"};
  return kv::Command{kv::SetRangeCommand{
      .key = arguments[1], .offset = static_cast<std::uint64_t>(*offset), .value = arguments[3]}};
}

DataRequest parse_incrbyfloat(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  return kv::Command{kv::AddDecimalCommand{.key = arguments[1], .by = arguments[2]}};
}

DataRequest parse_lcs(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 2))) return key_too_long();
  CommonForm form;
  if (auto refusal = take_common_options(arguments.subspan(3), form)) return std::move(*refusal);
  if (form.length && form.ranges) {
    return kv::Refusal{"ERR If you want both the length and indexes, please just use IDX."};
  }
  using Kind = kv::QueryKind;
  const Kind ranges = form.sizes ? Kind::common_ranges_with_sizes : Kind::common_ranges;
  const Kind text = form.length ? Kind::common_length : Kind::common_text;
  return kv::Query{.kind = form.ranges ? ranges : text,
                   .keys = {arguments[1], arguments[2]},
                   .numbers = {form.bytes_min, 0}};
}

DataRequest parse_append(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  return kv::Command{kv::AppendCommand{.key = arguments[1], .value = arguments[2]}};
}

DataRequest parse_strlen(Arguments arguments) {
  return query_of_keys(kv::QueryKind::length, arguments.subspan(1));
}

}  // namespace proa::server
