#include "kv/keys/key_sampler.hpp"

namespace proa::kv {
namespace {

/// Keys lie at uneven distances. Skipping a few evens out their chances.
constexpr std::uint64_t kSkippedKeysMax = 8;

const Record* draw_from(const Table& table, Random& random) {
  const Record* found = nullptr;
  std::uint64_t to_skip = random.below(kSkippedKeysMax);
  const auto visit = [&](std::uint32_t, const Record& record) {
    found = &record;
    return to_skip-- > 0;
  };
  if (table.shards().visit_from(random.below(Shards::kEnd), visit))
    table.shards().visit_from(0, visit);
  return found;
}

}  // namespace

DrawnKey draw_key(const Databases& databases, bool only_expiring, Random& random) {
  const auto size_of = [&](const Table& table) {
    return only_expiring ? table.expiring() : table.size();
  };
  std::uint64_t keys = 0;
  for (const Table& table : databases.used())
    keys += size_of(table);
  if (keys == 0) return {};
  std::uint64_t rank = random.below(keys);
  std::uint8_t database = 0;
  for (; rank >= size_of(databases[database]); ++database)
    rank -= size_of(databases[database]);
  const Table& table = databases[database];
  if (only_expiring) return {database, &table.expiring_at(rank)};
  return {database, table.size() < kShards ? &table.shards().at(rank) : draw_from(table, random)};
}

}  // namespace proa::kv
