#include <array>
#include <charconv>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/decimal.hpp"
#include "kv/integer.hpp"

namespace proa::kv {
namespace {

void store_counter(const Call& call, std::string_view text, std::string_view event) {
  call.keys.update(call.args[1], text);
  call.keys.changed(call.args[1], EventClass::string, event);
}

void add_to_counter(const Call& call, std::int64_t by) {
  const auto old = call.keys.read_string(call.args[1]);
  if (!old) return;
  const auto before = *old == nullptr ? 0 : parse_integer((*old)->text());
  if (!before) return call.reply.not_an_integer();
  const auto sum = add(*before, by);
  if (!sum) return call.reply.error("ERR increment or decrement would overflow");
  std::array<char, kIntegerBytesMax> digits = {};
  const char* const end = std::to_chars(digits.begin(), digits.end(), *sum).ptr;
  store_counter(call, {digits.data(), end}, "incrby");
  call.reply.integer(*sum);
}

void incr(Call& call) { add_to_counter(call, 1); }
void decr(Call& call) { add_to_counter(call, -1); }

void incrby(Call& call) {
  if (const auto by = call.integer(2)) add_to_counter(call, *by);
}

void decrby(Call& call) {
  const auto by = call.integer(2);
  if (!by) return;
  if (*by == INT64_MIN) return call.reply.error("ERR decrement would overflow");
  add_to_counter(call, -*by);
}

void incrbyfloat(Call& call) {
  const auto old = call.keys.read_string(call.args[1]);
  if (!old) return;
  const auto sum = add_decimals(*old == nullptr ? "0" : (*old)->text(), call.args[2]);
  if (const auto* const error = std::get_if<DecimalError>(&sum)) {
    if (*error == DecimalError::not_a_number) return call.reply.not_a_float();
    return call.reply.error("ERR increment would produce NaN or Infinity");
  }
  store_counter(call, std::get<std::string>(sum), "incrbyfloat");
  call.reply.bulk(std::get<std::string>(sum));
}

constexpr auto kCounterCommands = std::to_array<Command>({
    {.name = "decr",
     .arity = 2,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Subtracts one from an integer.",
     .run = decr},
    {.name = "decrby",
     .arity = 3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key decrement:integer",
     .summary = "Subtracts a number from an integer.",
     .run = decrby},
    {.name = "incr",
     .arity = 2,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Adds one to an integer.",
     .run = incr},
    {.name = "incrby",
     .arity = 3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "1.0.0",
     .syntax = "key:key increment:integer",
     .summary = "Adds a number to an integer.",
     .run = incrby},
    {.name = "incrbyfloat",
     .arity = 3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::string,
     .since = "2.6.0",
     .syntax = "key:key increment:double",
     .summary = "Adds a decimal number to a number.",
     .run = incrbyfloat},
});

}  // namespace

std::span<const Command> counter_commands() { return kCounterCommands; }

}  // namespace proa::kv
