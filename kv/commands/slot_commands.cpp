#include <array>
#include <cstdint>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/key_slot.hpp"
#include "kv/integer.hpp"

// The store has no index by slot, so these commands look at all keys of the database.

namespace proa::kv {
namespace {

/// Returns how many keys `visit` has got.
template <class Visit>
std::uint64_t visit_keys_of_slot(Call& call, std::int64_t slot, std::uint64_t most, Visit visit) {
  constexpr std::uint64_t kKeysPerStep = 1024;
  std::uint64_t found = 0;
  std::uint64_t cursor = 0;
  while (found < most && call.reply.is_wanted()) {
    cursor = call.keys.scan(cursor, kKeysPerStep, [&](const Record& record) {
      if (found == most || slot_of_key(record.name()) != slot) return;
      visit(record.name());
      ++found;
    });
    if (cursor == 0) break;
  }
  return found;
}

void count_keys_in_slot(Call& call) {
  const auto slot = parse_integer(call.args[2]);
  if (!slot) return call.reply.not_an_integer();
  if (*slot < 0 || *slot >= kKeySlots) return call.reply.error("ERR Invalid slot");
  call.reply.count(visit_keys_of_slot(call, *slot, UINT64_MAX, [](std::string_view) {}));
}

void get_keys_in_slot(Call& call) {
  const auto slot = parse_integer(call.args[2]);
  const auto most = parse_integer(call.args[3]);
  if (!slot || !most) return call.reply.not_an_integer();
  if (*slot < 0 || *slot >= kKeySlots || *most < 0)
    return call.reply.error("ERR Invalid slot or number of keys");
  const std::size_t mark = call.reply.mark();
  const std::uint64_t found =
      visit_keys_of_slot(call, *slot, static_cast<std::uint64_t>(*most),
                         [&call](std::string_view key) { call.reply.bulk(key); });
  call.reply.before(mark, &ReplyWriter::array, found);
}

constexpr auto kSlotCommands = std::to_array<Command>({
    {.name = "cluster|countkeysinslot",
     .arity = 3,
     .flags = kReadOnly,
     .group = Group::cluster,
     .since = "3.0.0",
     .syntax = "slot:integer",
     .summary = "Returns the number of keys in a hash slot. It looks at all keys.",
     .run = count_keys_in_slot},
    {.name = "cluster|getkeysinslot",
     .arity = 4,
     .flags = kReadOnly,
     .group = Group::cluster,
     .since = "3.0.0",
     .syntax = "slot:integer count:integer",
     .summary = "Returns keys of a hash slot. It looks at all keys.",
     .tips = "nondeterministic_output",
     .run = get_keys_in_slot},
});

}  // namespace

std::span<const Command> slot_commands() { return kSlotCommands; }

}  // namespace proa::kv
