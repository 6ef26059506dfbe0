#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "kv/level1/table_reader.hpp"
#include "kv/level1/limits.hpp"
#include "proa/base/random.hpp"

// Queries that look for keys: SCAN, KEYS and RANDOMKEY.

namespace proa::kv {
namespace {

// A position is the hash of a key with its shard first, so positions have the order of the table.
constexpr unsigned kShardBits = 10;
constexpr unsigned kInShardBits = 32 - kShardBits;
static_assert(std::size_t{1} << kShardBits == kShards);

std::uint64_t position_of(std::uint32_t hash) {
  return (std::uint64_t{hash % kShards} << kInShardBits) | (hash >> kShardBits);
}
std::size_t shard_at(std::uint64_t position) {
  return static_cast<std::size_t>(position >> kInShardBits);
}
std::uint32_t hash_at(std::uint64_t position) {
  return static_cast<std::uint32_t>(position << kShardBits) |
         static_cast<std::uint32_t>(shard_at(position));
}

/// Calls `visit(record)` for the keys from `position` on, until it returns false.
void visit_keys(const Shards& shards, std::uint64_t position, const auto& visit) {
  for (; position < kScanEnd; position = std::uint64_t{shard_at(position) + 1} << kInShardBits) {
    if (shards[shard_at(position)]->find_from(hash_at(position), std::not_fn(visit))) return;
  }
}

/// The key that has `rank` keys before it. The table has more keys than that.
const Record& key_at(const Shards& shards, std::uint64_t rank) {
  const auto* shard = shards.data();
  for (; rank >= (*shard)->keys; ++shard)
    rank -= (*shard)->keys;
  auto slot = (*shard)->slots.begin();
  for (; rank >= slot->bucket->size(); ++slot)
    rank -= slot->bucket->size();
  return *slot->bucket->records()[static_cast<std::size_t>(rank)];
}

StepReply page(std::uint64_t next, std::vector<Part> keys) {
  Parts reply;
  reply.all.reserve(keys.size() + 3);
  reply.all.emplace_back(ArrayHead{2});
  reply.all.emplace_back(SharedBytes::copy_of(std::to_string(next)));
  reply.all.emplace_back(ArrayHead{keys.size()});
  std::ranges::move(keys, std::back_inserter(reply.all));
  return reply;
}

}  // namespace

StepReply TableReader::answer(const Query& query, std::size_t& key_bytes_left) {
  found_bytes_ = 0;
  found_bytes_max_ = key_bytes_left;
  StepReply reply = answer(query);
  key_bytes_left -= std::min(key_bytes_left, found_bytes_);
  if (found_bytes_ <= found_bytes_max_) return reply;
  return Refusal{"ERR the keys that the transaction finds have more than " +
                 std::to_string(kFoundKeyBytesMax) + " bytes; use several transactions"};
}

/// Empty beyond the limit.
SharedBytes TableReader::copy_of_found(std::string_view key) {
  found_bytes_ += key.size();
  return found_bytes_ <= found_bytes_max_ ? SharedBytes::copy_of(key) : SharedBytes{};
}

/// Also false if no work is left.
bool TableReader::fits(const SharedBytes& pattern, KeyView key) {
  if (!take_work(kWorkPerKey)) return false;
  return pattern.data() == nullptr || matches(text_of(pattern), key.text, work_left_, escapes_);
}

StepReply TableReader::scan(const Query& query) {
  const auto keys_max = static_cast<std::size_t>(
      std::clamp(query.numbers[1], std::int64_t{1}, static_cast<std::int64_t>(kScannedKeysMax)));
  std::vector<Part> found;
  std::size_t seen = 0;
  std::size_t bytes = 0;
  std::uint32_t last_hash = 0;
  std::optional<StepReply> ended;
  const auto from = static_cast<std::uint64_t>(query.numbers[0]);
  visit_keys(table_.shards(), from, [&](const Record& record) {
    const KeyView key = record.key();
    // Keys with the same hash have the same position, so one step returns all of them.
    const bool is_full = seen >= keys_max || bytes >= kScannedBytesMax;
    if (is_full && key.hash != last_hash) {
      ended = page(position_of(key.hash), std::move(found));
      return false;
    }
    ++seen;
    last_hash = key.hash;
    const bool is_wanted = fits(query.pattern, key);
    if (work_left_ == 0) {
      ended = too_much_work();
      return false;
    }
    if (is_wanted && is_live(record.deadline)) {
      bytes += key.text.size();
      found.emplace_back(copy_of_found(key.text));
    }
    return true;
  });
  if (ended) return *std::move(ended);
  return page(0, std::move(found));
}

StepReply TableReader::matching(const SharedBytes& pattern) {
  if (table_.size() > kKeysToMatchMax) {
    return Refusal{"ERR KEYS works with up to " + std::to_string(kKeysToMatchMax) +
                   " keys, and there are " + std::to_string(table_.size()) + "; use SCAN"};
  }
  Values found;
  std::size_t bytes = 0;
  std::optional<StepReply> refused;
  visit_keys(table_.shards(), 0, [&](const Record& record) {
    const KeyView key = record.key();
    const bool is_wanted = fits(pattern, key);
    if (work_left_ == 0) {
      refused = too_much_work();
      return false;
    }
    if (!is_wanted || !is_live(record.deadline)) return true;
    bytes += key.text.size();
    if (bytes > kMatchingBytesMax) {
      refused = Refusal{"ERR the keys that match have more than " +
                        std::to_string(kMatchingBytesMax) + " bytes; use SCAN"};
      return false;
    }
    found.emplace_back(copy_of_found(key.text));
    return true;
  });
  if (refused) return *std::move(refused);
  return found;
}

StepReply TableReader::random_key() {
  constexpr int kDrawsMax = 100;  // most draws fail only if most keys wait for their removal
  Random random{seed_};
  for (int draw = 0; draw < kDrawsMax && table_.size() > 0; ++draw) {
    if (!take_work(kShards)) return too_much_work();
    const Record& record = key_at(table_.shards(), random.below(table_.size()));
    if (is_live(record.deadline)) return copy_of_found(record.key().text);
  }
  return Nil{};
}

}  // namespace proa::kv
