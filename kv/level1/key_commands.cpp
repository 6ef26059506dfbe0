#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <utility>

#include "kv/integer.hpp"
#include "kv/level1/limits.hpp"
#include "kv/level1/command_arguments.hpp"
#include "server/redis/command_table.hpp"

// Commands on keys, whatever their values are.

namespace proa::server {
namespace {

constexpr std::int64_t kKeysPerScan = 10;  ///< without COUNT

/// As Redis reads it: `` and `+0` are 0, and `-1` is the highest number.
std::optional<std::uint64_t> parse_cursor(const std::string& text) {
  if (std::isspace(static_cast<unsigned char>(*text.c_str())) != 0) return std::nullopt;
  char* end = nullptr;
  errno = 0;
  const std::uint64_t position = std::strtoull(text.c_str(), &end, 10);
  if (*end != '\0' || errno == ERANGE) return std::nullopt;
  return position;
}

/// Refuses a pattern that no other server would accept. `*` matches everything.
std::optional<kv::Refusal> take_pattern(const SharedBytes& pattern, kv::Query& into) {
  if (pattern.size() > kv::kKeyBytesMax) {
    return kv::Refusal{"ERR the pattern is longer than " + std::to_string(kv::kKeyBytesMax) +
                       " bytes"};
  }
  into.pattern = text_of(pattern) == "*" ? SharedBytes{} : pattern;
  return std::nullopt;
}

std::optional<kv::Refusal> take_scan_options(Arguments options, kv::Query& into) {
  for (std::size_t at = 0; at < options.size(); at += 2) {
    if (at + 1 == options.size()) return syntax_error();
    const SharedBytes& value = options[at + 1];
    if (same_word(options[at], "COUNT")) {
      const auto count = kv::parse_integer(text_of(value));
      if (!count) return no_integer();
      if (*count < 1) return syntax_error();
      into.numbers[1] = *count;
    } else if (same_word(options[at], "MATCH")) {
      if (auto refusal = take_pattern(value, into)) return refusal;
    } else if (same_word(options[at], "TYPE")) {
      if (!same_word(value, "string")) into.numbers[0] = static_cast<std::int64_t>(kv::kScanEnd);
    } else {
      return syntax_error();
    }
  }
  return std::nullopt;
}

DataRequest rename(Arguments arguments, bool replace) {
  if (!keys_fit(arguments.subspan(1))) return key_too_long();
  return kv::Command{
      kv::RenameCommand{.from = arguments[1], .to = arguments[2], .replace = replace}};
}

/// The refusal of `DB n`: there is only database 0.
std::optional<kv::Refusal> database_refusal(ByteView number) {
  const auto database = kv::parse_integer(text_of(number));
  if (!database) return no_integer();
  if (*database < INT32_MIN || *database > INT32_MAX) {
    return kv::Refusal{"ERR value is out of range, value must between " +
                       std::to_string(INT32_MIN) + " and " + std::to_string(INT32_MAX)};
  }
  if (*database != 0) return kv::Refusal{"ERR DB index is out of range"};
  return std::nullopt;
}

}  // namespace

DataRequest parse_del(Arguments arguments) {
  const Arguments keys = arguments.subspan(1);
  if (!keys_fit(keys)) return key_too_long();
  return kv::Command{kv::DeleteCommand{.keys = {keys.begin(), keys.end()}}};
}

DataRequest parse_exists(Arguments arguments) {
  return query_of_keys(kv::QueryKind::exists, arguments.subspan(1));
}

DataRequest parse_dbsize(Arguments) { return kv::Query{.kind = kv::QueryKind::key_count}; }

DataRequest parse_type(Arguments arguments) {
  return query_of_keys(kv::QueryKind::type, arguments.subspan(1));
}

DataRequest parse_object_encoding(Arguments arguments) {
  return query_of_keys(kv::QueryKind::encoding, arguments.subspan(2));
}

DataRequest parse_memory_usage(Arguments arguments) {
  const Arguments options = arguments.subspan(3);  // SAMPLES is for values with elements
  if (!options.empty() && (options.size() != 2 || !same_word(options[0], "SAMPLES")))
    return syntax_error();
  if (!options.empty() && !kv::parse_integer(text_of(options[1]))) return no_integer();
  return query_of_keys(kv::QueryKind::memory, arguments.subspan(2, 1));
}

DataRequest parse_rename(Arguments arguments) { return rename(arguments, true); }
DataRequest parse_renamenx(Arguments arguments) { return rename(arguments, false); }

DataRequest parse_copy(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1, 2))) return key_too_long();
  kv::CopyCommand command{.from = arguments[1], .to = arguments[2]};
  for (std::size_t at = 3; at < arguments.size(); ++at) {
    if (same_word(arguments[at], "REPLACE")) {
      command.replace = true;
    } else if (same_word(arguments[at], "DB") && at + 1 < arguments.size()) {
      if (auto refusal = database_refusal(arguments[++at])) return std::move(*refusal);
    } else {
      return syntax_error();
    }
  }
  if (equal(command.from, command.to))
    return kv::Refusal{"ERR source and destination objects are the same"};
  return kv::Command{command};
}

/// Redis refuses the database in which the key is, and here is no other.
DataRequest parse_move(Arguments arguments) {
  if (auto refusal = database_refusal(arguments[2])) return std::move(*refusal);
  return kv::Refusal{"ERR source and destination objects are the same"};
}

DataRequest parse_scan(Arguments arguments) {
  const auto position = parse_cursor(std::string{text_of(arguments[1])});
  if (!position) return kv::Refusal{"ERR invalid cursor"};
  kv::Query query{.kind = kv::QueryKind::scan,
                  .numbers = {static_cast<std::int64_t>(*position), kKeysPerScan}};
  if (auto refusal = take_scan_options(arguments.subspan(2), query)) return std::move(*refusal);
  return query;
}

DataRequest parse_keys(Arguments arguments) {
  kv::Query query{.kind = kv::QueryKind::matching};
  if (auto refusal = take_pattern(arguments[1], query)) return std::move(*refusal);
  return query;
}

DataRequest parse_randomkey(Arguments) { return kv::Query{.kind = kv::QueryKind::random_key}; }

DataRequest parse_flush(Arguments arguments) {
  const bool plain = arguments.size() == 1 ||
                     (arguments.size() == 2 &&
                      (same_word(arguments[1], "ASYNC") || same_word(arguments[1], "SYNC")));
  if (!plain) return syntax_error();
  return kv::Command{kv::FlushCommand{}};
}

}  // namespace proa::server
