#include <string>

#include "kv/integer.hpp"
#include "kv/level1/command_arguments.hpp"
#include "server/redis/error_text.hpp"

// EXPIRE, TTL, PERSIST and their relatives.

namespace proa::server {
namespace {

std::optional<kv::Refusal> take_conditions(Arguments options, kv::DeadlineWhen& into) {
  for (const SharedBytes& option : options) {
    if (same_word(option, "NX")) {
      into.missing = true;
    } else if (same_word(option, "XX")) {
      into.present = true;
    } else if (same_word(option, "GT")) {
      into.later = true;
    } else if (same_word(option, "LT")) {
      into.earlier = true;
    } else {
      return kv::Refusal{"ERR Unsupported option " + shown(option)};
    }
  }
  if (into.missing && (into.present || into.later || into.earlier)) {
    return kv::Refusal{"ERR NX and XX, GT or LT options at the same time are not compatible"};
  }
  if (into.later && into.earlier)
    return kv::Refusal{"ERR GT and LT options at the same time are not compatible"};
  return std::nullopt;
}

DataRequest set_deadline(Arguments arguments, TimeForm form, std::string_view name) {
  kv::SetDeadlineCommand command{.key = arguments[1]};
  if (!keys_fit(arguments.subspan(1, 1))) return key_too_long();
  if (auto refusal = take_conditions(arguments.subspan(3), command.when))
    return std::move(*refusal);
  const auto time = kv::parse_integer(text_of(arguments[2]));
  if (!time) return no_integer();
  const auto expiry = expiry_of(*time, form);
  if (!expiry) return invalid_expire_time(name);
  command.expiry = *expiry;
  return kv::Command{command};
}

}  // namespace

DataRequest parse_expire(Arguments arguments) {
  return set_deadline(arguments, kSeconds, "expire");
}
DataRequest parse_pexpire(Arguments arguments) {
  return set_deadline(arguments, kMilliseconds, "pexpire");
}
DataRequest parse_expireat(Arguments arguments) {
  return set_deadline(arguments, kUnixSeconds, "expireat");
}
DataRequest parse_pexpireat(Arguments arguments) {
  return set_deadline(arguments, kUnixMilliseconds, "pexpireat");
}

DataRequest parse_persist(Arguments arguments) {
  if (!keys_fit(arguments.subspan(1))) return key_too_long();
  return kv::Command{kv::SetDeadlineCommand{.key = arguments[1]}};
}

DataRequest parse_ttl(Arguments arguments) {
  return query_of_keys(kv::QueryKind::seconds_left, arguments.subspan(1));
}
DataRequest parse_pttl(Arguments arguments) {
  return query_of_keys(kv::QueryKind::milliseconds_left, arguments.subspan(1));
}
DataRequest parse_expiretime(Arguments arguments) {
  return query_of_keys(kv::QueryKind::deadline_seconds, arguments.subspan(1));
}
DataRequest parse_pexpiretime(Arguments arguments) {
  return query_of_keys(kv::QueryKind::deadline_milliseconds, arguments.subspan(1));
}

}  // namespace proa::server
