#include <algorithm>
#include <array>
#include <string>
#include <variant>
#include <vector>

#include "kv/commands/call.hpp"
#include "kv/commands/collection_scan.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/picks.hpp"
#include "kv/decimal.hpp"
#include "kv/integer.hpp"

namespace proa::kv {
namespace {

/// Returns the number of new fields. Nothing: the error is written.
std::optional<std::uint64_t> set_hash_fields(Call& call) {
  if (call.args.size() % 2 != 0) {
    call.wrong_arity();
    return std::nullopt;
  }
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return std::nullopt;
  std::uint64_t added = 0;
  for (std::size_t at = 2; at < call.args.size(); at += 2)
    added += hash->set({call.args[at], call.args[at + 1]}, call.keys.now()) ? 1U : 0U;
  call.keys.changed(call.args[1], EventClass::hash, "hset");
  return added;
}

void hset(Call& call) {
  if (const auto added = set_hash_fields(call)) call.reply.count(*added);
}

void hmset(Call& call) {
  if (set_hash_fields(call)) call.reply.ok();
}

void hsetnx(Call& call) {
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  if (hash->find(call.args[2], call.keys.now())) return call.reply.integer(0);
  hash->set({call.args[2], call.args[3]}, call.keys.now());
  call.keys.changed(call.args[1], EventClass::hash, "hset");
  call.reply.integer(1);
}

void hdel(Call& call) {
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  std::uint64_t erased = 0;
  for (const std::string_view name : call.args.subspan(2))
    erased += hash->erase(name, call.keys.now()) ? 1U : 0U;
  if (erased > 0) call.keys.changed(call.args[1], EventClass::hash, "hdel");
  call.reply.count(erased);
}

/// The field that an increment changes; an absent one has the value 0.
Hash::Field incremented_field(const Call& call, const Hash& hash) {
  return hash.find(call.args[2], call.keys.now()).value_or(Hash::Field{call.args[2], "0"});
}

void hincrby(Call& call) {
  const auto increment = call.integer(3);
  if (!increment) return;
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const Hash::Field field = incremented_field(call, *hash);
  const auto before = parse_integer(field.value);
  if (!before) return call.reply.error("ERR hash value is not an integer");
  const auto sum = add(*before, *increment);
  if (!sum) return call.reply.error("ERR increment or decrement would overflow");
  hash->set({call.args[2], std::to_string(*sum), field.deadline}, call.keys.now());
  call.keys.changed(call.args[1], EventClass::hash, "hincrby");
  call.reply.integer(*sum);
}

void hincrbyfloat(Call& call) {
  const auto increment = add_decimals("0", call.args[3]);
  if (const auto* error = std::get_if<DecimalError>(&increment)) {
    if (*error == DecimalError::not_a_number) return call.reply.not_a_float();
    return call.reply.error("ERR value is NaN or Infinity");
  }
  Hash* hash = call.keys.write<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const Hash::Field field = incremented_field(call, *hash);
  const auto sum = add_decimals(field.value, call.args[3]);
  if (const auto* error = std::get_if<DecimalError>(&sum)) {
    return call.reply.error(*error == DecimalError::not_a_number
                                ? "ERR hash value is not a float"
                                : "ERR increment would produce NaN or Infinity");
  }
  hash->set({call.args[2], std::get<std::string>(sum), field.deadline}, call.keys.now());
  call.keys.changed(call.args[1], EventClass::hash, "hincrbyfloat");
  call.reply.bulk(std::get<std::string>(sum));
}

void reply_hash_values(Call& call, const Hash& hash) {
  for (const std::string_view name : call.args.subspan(2)) {
    const auto field = hash.find(name, call.keys.now());
    field ? call.reply.bulk(field->value) : call.reply.nil();
  }
}

void hget(Call& call) {
  if (const Hash* hash = call.keys.read<Hash>(call.args[1])) reply_hash_values(call, *hash);
}

void hmget(Call& call) {
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash == nullptr) return;
  call.reply.array(call.args.size() - 2);
  reply_hash_values(call, *hash);
}

void hexists(Call& call) {
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash != nullptr) call.reply.integer(hash->find(call.args[2], call.keys.now()) ? 1 : 0);
}

void hstrlen(Call& call) {
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const auto field = hash->find(call.args[2], call.keys.now());
  call.reply.count(field ? field->value.size() : 0);
}

void hlen(Call& call) {
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash != nullptr) call.reply.count(hash->size(call.keys.now()));
}

enum class HashParts : std::uint8_t { names, values, both };

template <HashParts kParts>
void list_hash(Call& call) {
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const std::uint64_t size = hash->size(call.keys.now());
  kParts == HashParts::both ? call.reply.map(size) : call.reply.array(size);
  hash->for_each(call.keys.now(), [&](const Hash::Field& field) {
    if (kParts != HashParts::values) call.reply.bulk(field.name);
    if (kParts != HashParts::names) call.reply.bulk(field.value);
    return call.reply.is_wanted();
  });
}

void hscan(Call& call) {
  const auto scan = parse_collection_scan<Hash>(call, ScanOption::no_values);
  if (!scan) return;
  reply_scan_page(call.reply, scan->collection.entries(), scan->request,
                  [&](const Dictionary::Entry& entry) {
                    const Hash::Field field = Hash::field_of(entry);
                    if (field.has_expired(call.keys.now()) || !scan->request.accepts(field.name))
                      return 0;
                    call.reply.bulk(field.name);
                    if (scan->request.no_values) return 1;
                    call.reply.bulk(field.value);
                    return 2;
                  });
}

/// Calls `visit` for as many random fields as Picks gives for `count`, and not for expired ones.
template <class Visit>
void pick_hash_fields(Call& call, const Hash& hash, std::int64_t count, Visit visit) {
  const UnixTime now = call.keys.now();
  const std::uint64_t alive = hash.size(now);
  Picks picks(call.random, alive, count);
  const auto give = [&](auto next) {
    for (std::uint64_t i = 0; i < picks.count() && call.reply.is_wanted(); ++i)
      visit(next());
  };
  const auto at = [&](std::uint64_t rank) { return Hash::field_of(hash.entries()[rank]); };
  if (alive == hash.size()) return give([&] { return at(picks.next()); });

  // For a few fields, to pick again after an expired one is quicker than to list the others.
  if (picks.count() < alive / 4) {
    Picks distinct(call.random, hash.size(), static_cast<std::int64_t>(hash.size() - 1));
    return give([&] {
      while (true) {
        const Hash::Field field = at(count < 0 ? call.random.below(hash.size()) : distinct.next());
        if (!field.has_expired(now)) return field;
      }
    });
  }
  std::vector<Hash::Field> fields;
  hash.for_each(now, [&](const Hash::Field& field) {
    fields.push_back(field);
    return true;
  });
  give([&] { return fields[picks.next()]; });
}

void hrandfield_with_count(Call& call) {
  const auto count = parse_pick_count(call, 2);
  if (!count) return;
  const bool with_values = call.is(3, "WITHVALUES");
  if (call.args.size() > (with_values ? 4U : 3U)) return call.reply.syntax_error();
  if (with_values && *count > INT64_MAX / 2) return call.reply.error("ERR value is out of range");
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash == nullptr) return;
  const std::uint64_t alive = hash->size(call.keys.now());
  if (alive == 0) return call.reply.array(0);
  const std::uint64_t fields = Picks(call.random, alive, *count).count();
  call.reply.array(with_values && !call.reply.is_resp3() ? 2 * fields : fields);
  pick_hash_fields(call, *hash, *count, [&](const Hash::Field& field) {
    if (with_values && call.reply.is_resp3()) call.reply.array(2);
    call.reply.bulk(field.name);
    if (with_values) call.reply.bulk(field.value);
  });
}

void hrandfield(Call& call) {
  if (call.args.size() > 2) return hrandfield_with_count(call);
  const Hash* hash = call.keys.read<Hash>(call.args[1]);
  if (hash == nullptr) return;
  if (hash->size(call.keys.now()) == 0) return call.reply.nil();
  pick_hash_fields(call, *hash, -1, [&](const Hash::Field& field) { call.reply.bulk(field.name); });
}
constexpr auto kHashCommands = std::to_array<Command>({
    {.name = "hdel",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key field*",
     .summary = "Deletes fields of a hash.",
     .run = hdel},
    {.name = "hexists",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key field",
     .summary = "Tells whether a hash has a field.",
     .run = hexists},
    {.name = "hget",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key field",
     .summary = "Returns the value of a field.",
     .run = hget},
    {.name = "hgetall",
     .arity = 2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key",
     .summary = "Returns the fields of a hash with their values.",
     .tips = "nondeterministic_output_order",
     .run = list_hash<HashParts::both>},
    {.name = "hincrby",
     .arity = 4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key field increment:integer",
     .summary = "Adds an integer to the value of a field.",
     .run = hincrby},
    {.name = "hincrbyfloat",
     .arity = 4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::hash,
     .since = "2.6.0",
     .syntax = "key:key field increment:double",
     .summary = "Adds a decimal number to the value of a field.",
     .run = hincrbyfloat},
    {.name = "hkeys",
     .arity = 2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key",
     .summary = "Lists the fields of a hash.",
     .tips = "nondeterministic_output_order",
     .run = list_hash<HashParts::names>},
    {.name = "hlen",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key",
     .summary = "Counts the fields of a hash.",
     .run = hlen},
    {.name = "hmget",
     .arity = -3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key field*",
     .summary = "Returns the values of several fields.",
     .run = hmget},
    {.name = "hmset",
     .arity = -4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key data*(field value)",
     .summary = "Sets fields of a hash, and replies OK.",
     .run = hmset},
    {.name = "hrandfield",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "6.2.0",
     .syntax = "key:key options?(count:integer withvalues=WITHVALUES?)",
     .summary = "Picks fields of a hash at random.",
     .tips = "nondeterministic_output",
     .run = hrandfield},
    {.name = "hscan",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "2.8.0",
     .syntax = "key:key cursor:integer pattern:pattern=MATCH? count:integer=COUNT? "
               "novalues=NOVALUES?",
     .summary = "Lists the fields of a hash in steps.",
     .tips = "nondeterministic_output",
     .run = hscan},
    {.name = "hset",
     .arity = -4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key data*(field value)",
     .summary = "Sets fields of a hash.",
     .run = hset},
    {.name = "hsetnx",
     .arity = 4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key field value",
     .summary = "Sets a field unless it exists.",
     .run = hsetnx},
    {.name = "hstrlen",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::hash,
     .since = "3.2.0",
     .syntax = "key:key field",
     .summary = "Counts the bytes of the value of a field.",
     .run = hstrlen},
    {.name = "hvals",
     .arity = 2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::hash,
     .since = "2.0.0",
     .syntax = "key:key",
     .summary = "Lists the values of a hash.",
     .tips = "nondeterministic_output_order",
     .run = list_hash<HashParts::values>},
});

}  // namespace

std::span<const Command> hash_commands() { return kHashCommands; }

}  // namespace proa::kv
