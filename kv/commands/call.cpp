#include "kv/commands/call.hpp"

#include <cmath>
#include <string>

#include "kv/commands/command_table.hpp"
#include "kv/commands/syntax.hpp"
#include "kv/floating.hpp"
#include "kv/integer.hpp"

namespace proa::kv {
namespace {

std::optional<std::chrono::milliseconds> checked_timeout(const Call& call, std::int64_t time) {
  if (time >= 0 && time <= kDurationMax) return std::chrono::milliseconds{time};
  call.reply.error(time < 0 ? "ERR timeout is negative" : "ERR timeout is out of range");
  return std::nullopt;
}

}  // namespace

std::optional<std::int64_t> Call::integer(std::size_t at, std::string_view error) const {
  const std::optional<std::int64_t> value = parse_integer(args[at]);
  if (!value) error.empty() ? reply.not_an_integer() : reply.error(error);
  return value;
}

std::optional<std::int64_t> Call::integer_in(std::size_t at, std::int64_t min, std::int64_t max,
                                             std::string_view error) const {
  const std::optional<std::int64_t> value = integer(at, error);
  if (!value || (min <= *value && *value <= max)) return value;
  reply.error(error.empty() ? "ERR value is out of range, value must between " +
                                  std::to_string(min) + " and " + std::to_string(max)
                            : std::string{error});
  return std::nullopt;
}

std::optional<std::int64_t> Call::not_negative(std::size_t at, std::string_view error) const {
  return integer_in(at, 0, INT64_MAX,
                    error.empty() ? "ERR value is out of range, must be positive" : error);
}

std::optional<double> Call::number(std::size_t at, std::string_view error) const {
  const std::optional<double> value = parse_double(args[at]);
  if (!value) error.empty() ? reply.not_a_float() : reply.error(error);
  return value;
}

std::optional<std::chrono::milliseconds> Call::timeout_in_seconds(std::size_t at) const {
  const std::optional<double> seconds = number(at, "ERR timeout is not a float or out of range");
  if (!seconds) return std::nullopt;
  const double time = std::ceil(*seconds * 1000);
  if (time >= 0x1p63) return checked_timeout(*this, INT64_MAX);
  return checked_timeout(*this, time < 0 ? -1 : static_cast<std::int64_t>(time));
}

std::optional<std::chrono::milliseconds> Call::timeout_in_milliseconds(std::size_t at) const {
  const auto time = integer(at, "ERR timeout is not an integer or out of range");
  return time ? checked_timeout(*this, *time) : std::nullopt;
}

void Call::wait(std::chrono::milliseconds timeout, Args waited_keys) {
  waits = Wait{.timeout = timeout, .keys = {waited_keys.begin(), waited_keys.end()}};
}

void Call::help(Call& call) { write_help(call.reply, call.command, store_commands().rows()); }

}  // namespace proa::kv
