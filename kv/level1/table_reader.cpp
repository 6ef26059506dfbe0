#include "kv/level1/table_reader.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

#include "kv/commands/common_subsequence.hpp"
#include "kv/rdb/dump.hpp"
#include "kv/keys/prefetcher.hpp"
#include "kv/integer.hpp"
#include "kv/level1/limits.hpp"

namespace proa::kv {
namespace {

constexpr std::int64_t kNoKey = -2;
constexpr std::int64_t kNoDeadline = -1;

/// Rounds as Redis does.
std::int64_t seconds_of(std::int64_t milliseconds) {
  return milliseconds / 1000 + (milliseconds % 1000 >= 500 ? 1 : 0);
}

}  // namespace

Refusal too_much_work() {
  return {
      "ERR the request takes too long; use a simpler pattern, SCAN, or several smaller "
      "transactions"};
}

std::size_t work_max_of(const Query& query) {
  switch (query.kind) {
    case QueryKind::common_text:
    case QueryKind::common_length:
    case QueryKind::common_ranges:
    case QueryKind::common_ranges_with_sizes:
    case QueryKind::scan:
    case QueryKind::matching:
    case QueryKind::random_key:
    case QueryKind::dump:
      return kWorkMax;
    default:
      return query.keys.size() * kWorkPerKey;
  }
}

bool TableReader::take_work(std::size_t amount) {
  work_left_ -= std::min(work_left_, amount);
  return work_left_ > 0;
}

StepReply TableReader::answer(const Query& query) {
  switch (query.kind) {
    case QueryKind::value:
      return value_of(query.keys.front());
    case QueryKind::values:
      return values_of(query.keys);
    case QueryKind::exists:
      return count_existing(query.keys);
    case QueryKind::length:
      return length_of(query.keys.front());
    case QueryKind::key_count:
      return static_cast<std::int64_t>(table_.size());
    case QueryKind::modified:
      return version_of(query.keys.front());
    case QueryKind::seconds_left:
    case QueryKind::milliseconds_left:
    case QueryKind::deadline_seconds:
    case QueryKind::deadline_milliseconds:
      return time_of(query.kind, query.keys.front());
    case QueryKind::type:
      return type_of(query.keys.front());
    case QueryKind::encoding:
      return encoding_of(query.keys.front());
    case QueryKind::range:
      return range_of(query);
    case QueryKind::common_text:
    case QueryKind::common_length:
    case QueryKind::common_ranges:
    case QueryKind::common_ranges_with_sizes:
      return common_subsequence_of(query);
    case QueryKind::scan:
      return scan(query);
    case QueryKind::matching:
      return matching(query.pattern);
    case QueryKind::random_key:
      return random_key();
    case QueryKind::memory:
      return memory_of(query.keys.front());
    case QueryKind::dump:
      return dump(query.keys.front());
  }
  return Nil{};
}

Table::Found TableReader::find(ByteView key) {
  const Table::Found found = table_.find(key);
  return is_live(found.deadline) ? found : Table::Found{};
}

bool TableReader::is_live(UnixTime deadline) {
  if (deadline == UnixTime{} || deadline > now_) return true;
  if (deadline > log_time_) needs_entry_ = true;
  return false;
}

StepReply TableReader::value_of(ByteView key) {
  const Item* const item = find(key).item;
  return item == nullptr ? StepReply{Nil{}} : StepReply{item->value};
}

Values TableReader::values_of(const std::vector<SharedBytes>& keys) {
  Values values;
  values.reserve(keys.size());
  for (Prefetcher prefetcher{table_}; const SharedBytes& key : keys) {
    prefetcher.before_part(keys, key);
    const Item* const item = find(key).item;
    values.push_back(item == nullptr ? std::nullopt : std::optional{item->value});
  }
  return values;
}

std::int64_t TableReader::count_existing(const std::vector<SharedBytes>& keys) {
  std::int64_t count = 0;
  for (Prefetcher prefetcher{table_}; const SharedBytes& key : keys) {
    prefetcher.before_part(keys, key);
    if (find(key).item != nullptr) ++count;
  }
  return count;
}

std::int64_t TableReader::length_of(ByteView key) {
  const Item* const item = find(key).item;
  return item == nullptr ? 0 : static_cast<std::int64_t>(item->value.size());
}

std::int64_t TableReader::version_of(ByteView key) {
  const Item* const item = find(key).item;
  if (item != nullptr) return static_cast<std::int64_t>(item->modified.value);
  if (!table_.remembers_deletions()) needs_entry_ = true;
  return -static_cast<std::int64_t>(table_.last_change().value);
}

std::int64_t TableReader::time_of(QueryKind kind, ByteView key) {
  const Table::Found found = find(key);
  if (found.item == nullptr) return kNoKey;
  if (found.deadline == UnixTime{}) return kNoDeadline;
  const std::int64_t deadline = found.deadline.milliseconds;
  const std::int64_t left = deadline - now_.milliseconds;
  switch (kind) {
    case QueryKind::seconds_left:
      return seconds_of(left);
    case QueryKind::milliseconds_left:
      return left;
    case QueryKind::deadline_seconds:
      return seconds_of(deadline);
    default:
      return deadline;
  }
}

StepReply TableReader::memory_of(ByteView key) {
  const Table::Found found = find(key);
  if (found.item == nullptr) return Nil{};
  return static_cast<std::int64_t>(Table::bytes_of(key, found));
}

StepReply TableReader::dump(ByteView key) {
  const Item* const item = find(key).item;
  if (item == nullptr) return Nil{};
  if (!take_work(item->value.size())) return too_much_work();
  return dump_of(item->value);
}

StepReply TableReader::type_of(ByteView key) {
  return Parts{.all = {Word{find(key).item == nullptr ? "none" : "string"}}};
}

StepReply TableReader::encoding_of(ByteView key) {
  constexpr std::size_t kEmbeddedBytesMax = 44;
  const Item* const item = find(key).item;
  if (item == nullptr) return Nil{};
  const std::string_view text = text_of(item->value);
  const bool is_integer = parse_integer(text).has_value();
  return SharedBytes::copy_of(std::string_view{is_integer                         ? "int"
                                               : text.size() <= kEmbeddedBytesMax ? "embstr"
                                                                                  : "raw"});
}

StepReply TableReader::range_of(const Query& query) {
  const Item* const item = find(query.keys.front()).item;
  const auto size = item == nullptr ? 0 : static_cast<std::int64_t>(item->value.size());
  auto [first, last] = query.numbers;
  const bool is_reversed = first < 0 && last < 0 && first > last;
  if (first < 0) first = std::max(first + size, std::int64_t{0});
  if (last < 0) last = std::max(last + size, std::int64_t{0});
  last = std::min(last, size - 1);
  if (is_reversed || first > last) return SharedBytes::copy_of("");
  return item->value.slice(static_cast<std::size_t>(first),
                           static_cast<std::size_t>(last - first + 1));
}

StepReply TableReader::common_subsequence_of(const Query& query) {
  const Item* const a = find(query.keys[0]).item;
  const Item* const b = find(query.keys[1]).item;
  const ByteView first = a == nullptr ? ByteView{} : a->value.view();
  const ByteView second = b == nullptr ? ByteView{} : b->value.view();
  const std::size_t cells = (first.size() + 1) * (second.size() + 1);
  if (!take_work(std::min(cells, kCommonSubsequenceCellsMax))) return too_much_work();
  return common_subsequence(first, second, query.kind, query.numbers[0]);
}

}  // namespace proa::kv
