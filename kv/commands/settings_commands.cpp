#include <array>
#include <string>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/eviction.hpp"

namespace proa::kv {
namespace {

/// Whether a pair before the argument `end` has the same name.
bool has_named_setting(const Call& call, std::size_t end) {
  for (std::size_t at = 2; at < end; at += 2)
    if (equal_ignoring_case(call.args[at], call.args[end])) return true;
  return false;
}

void config_set(Call& call) {
  if (call.args.size() % 2 != 0) return call.reply.syntax_error();
  Settings settings = call.keys.settings();
  for (std::size_t at = 2; at < call.args.size(); at += 2) {
    if (has_named_setting(call, at)) {
      return call.reply.error("ERR CONFIG SET failed (possibly related to argument '" +
                              std::string{call.args[at]} + "') - duplicate parameter");
    }
    const Result<void> is_set = settings.set(call.args[at], call.args[at + 1]);
    if (!is_set) return call.reply.error(is_set.error().detail);
  }
  call.keys.set_settings(std::move(settings));
  call.reply.ok();
}

void evict_key(Call& call) {
  const std::optional<std::int64_t> modified = call.not_negative(2);
  if (!modified) return;
  const std::string_view key = call.args[1];
  const Record* const record = call.keys.peek(key);
  const bool is_unchanged =
      record != nullptr && std::cmp_equal(record->modified().value, *modified);
  if (is_unchanged && call.keys.erase(key)) call.keys.changed(key, EventClass::evicted, "evicted");
  call.reply.integer(is_unchanged ? 1 : 0);
}

constexpr std::array kSettingsCommands{
    Command{.name = "config|set",
            .arity = -4,
            .flags = kLogged | kAdmin | kNoScript | kLoading | kStale,
            .group = Group::server,
            .since = "2.0.0",
            .syntax = "data*(parameter value)",
            .summary = "Changes settings of the whole cluster.",
            .tips = "request_policy:all_nodes response_policy:all_succeeded",
            .run = config_set},
    Command{.name = kEvictCommand,
            .arity = 3,
            .flags = kWrite | kInternal | kFast | kNoScript,
            .keys = kOneKey,
            .access = "RM delete",
            .syntax = "key:key modified:integer",
            .summary = "Evicts a key unless it has changed.",
            .run = evict_key}};

}  // namespace

std::span<const Command> settings_commands() { return kSettingsCommands; }

}  // namespace proa::kv
