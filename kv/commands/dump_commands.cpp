#include <array>
#include <utility>
#include <variant>

#include "kv/commands/call.hpp"
#include "kv/commands/deadline_options.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/key_transfer.hpp"
#include "kv/rdb/dump.hpp"

namespace proa::kv {
namespace {

void dump_key(Call& call) {
  const Record* record = call.keys.find(call.args[1]);
  if (record == nullptr) return call.reply.nil();
  if (call.reply.is_wanted()) call.reply.bulk(dump_of(record->value(), call.keys.now()));
}

struct RestoreOptions {
  bool replaces = false;
  TimeForm form = kInMilliseconds;
};

/// Checks the number after IDLETIME or FREQ. It has no effect: each server counts its own uses.
bool is_valid_restored_use(const Call& call, std::size_t at) {
  const auto number = call.integer(at + 1);
  if (!number) return false;
  const bool is_frequency = call.is(at, "FREQ");
  if (*number >= 0 && (!is_frequency || *number <= UINT8_MAX)) return true;
  call.reply.error(is_frequency ? "ERR Invalid FREQ value, must be >= 0 and <= 255"
                                : "ERR Invalid IDLETIME value, must be >= 0");
  return false;
}

/// Nothing: the error is written.
std::optional<RestoreOptions> parse_restore_options(const Call& call) {
  RestoreOptions options;
  std::string_view use;  // IDLETIME and FREQ exclude each other
  for (std::size_t at = 4; at < call.args.size(); ++at) {
    const auto is_use = [&](std::string_view word) {
      return call.is(at, word) && at + 1 < call.args.size() && (use.empty() || use == word);
    };
    if (call.is(at, "REPLACE")) {
      options.replaces = true;
    } else if (call.is(at, "ABSTTL")) {
      options.form = kAtMilliseconds;
    } else if (is_use("IDLETIME") || is_use("FREQ")) {
      use = call.is(at, "FREQ") ? "FREQ" : "IDLETIME";
      if (!is_valid_restored_use(call, at++)) return std::nullopt;
    } else {
      call.reply.syntax_error();
      return std::nullopt;
    }
  }
  return options;
}

std::uint64_t restored_bytes(Args args) {
  return args.size() > 3 ? expanded_bytes_of_dump(args[3]) : 0;
}

void restore_key(Call& call) {
  const std::string_view key = call.args[1];
  const UnixTime now = call.keys.now();
  const auto options = parse_restore_options(call);
  if (!options) return;
  if (!options->replaces && call.keys.peek(key) != nullptr)
    return call.reply.error("BUSYKEY Target key name already exists.");
  const auto time = call.integer(2);
  if (!time) return;
  if (*time < 0) return call.reply.error("ERR Invalid TTL value, must be >= 0");
  const auto deadline = *time == 0 ? UnixTime{} : deadline_from(*time, options->form, now);
  if (!deadline) return invalid_expire_time(call);
  auto value = value_of_dump(call.args[3]);
  if (!value) return call.reply.error(value.error().detail);

  const Hash* hash = std::get_if<Hash>(&*value);
  if ((*time > 0 && *deadline <= now) || (hash != nullptr && hash->has_expired(now))) {
    if (call.keys.erase(key)) call.keys.changed(key, EventClass::generic, "del");
  } else {
    KeyTransfer transfer{std::move(*value), *deadline};
    transfer.put(call.keys, key);
    transfer.announce(call.keys, key, "restore");
  }
  call.reply.ok();
}

constexpr auto kDumpCommands = std::to_array<Command>({
    {.name = "dump",
     .arity = 2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::generic,
     .since = "2.6.0",
     .syntax = "key:key",
     .summary = "Returns the value of a key in the format of Redis's snapshots.",
     .tips = "nondeterministic_output",
     .run = dump_key},
    {.name = "restore",
     .arity = -4,
     .flags = kWrite | kDenyOom | kDangerous,
     .keys = kOneKey,
     .access = "OW update",
     .group = Group::generic,
     .since = "2.6.0",
     .syntax = "key:key ttl:integer serialized-value replace=REPLACE? absttl=ABSTTL? "
               "seconds:integer=IDLETIME? frequency:integer=FREQ?",
     .summary = "Sets a key to a value that DUMP has returned.",
     .extends_to = restored_bytes,
     .run = restore_key},
});

}  // namespace

std::span<const Command> dump_commands() { return kDumpCommands; }

}  // namespace proa::kv
