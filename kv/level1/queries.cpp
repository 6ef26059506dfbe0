#include "kv/level1/queries.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <string>
#include <utility>

#include "kv/common_subsequence.hpp"
#include "kv/integer.hpp"
#include "kv/rdb/dump.hpp"

namespace proa::kv::level1 {
namespace {

std::int64_t deadline_reply(Kind kind, const Record* record, UnixTime now) {
  if (record == nullptr) return -2;
  if (record->deadline() == UnixTime{}) return -1;
  const bool is_left = kind == Kind::seconds_left || kind == Kind::milliseconds_left;
  const std::int64_t time = record->deadline().milliseconds - (is_left ? now.milliseconds : 0);
  if (kind == Kind::milliseconds_left || kind == Kind::deadline_milliseconds) return time;
  return time / 1000 + (time % 1000 >= 500 ? 1 : 0);
}

SharedBytes encoding_reply(std::string_view text) {
  constexpr std::size_t kEmbeddedBytesMax = 44;
  if (parse_integer(text)) return SharedBytes::copy_of("int");
  return SharedBytes::copy_of(text.size() <= kEmbeddedBytesMax ? "embstr" : "raw");
}

SharedBytes range_reply(const Record* record, std::array<std::int64_t, 2> bounds) {
  const std::int64_t size = record == nullptr ? 0 : std::ssize(record->text());
  auto [first, last] = bounds;
  const bool is_reversed = first < 0 && last < 0 && first > last;
  if (first < 0) first = std::max(first + size, std::int64_t{0});
  if (last < 0) last = std::max(last + size, std::int64_t{0});
  last = std::min(last, size - 1);
  if (record == nullptr || is_reversed || first > last) return SharedBytes::copy_of("");
  return record->shared_text().slice(static_cast<std::size_t>(first),
                                     static_cast<std::size_t>(last - first + 1));
}

Parts ranges_reply(const CommonSubsequence& found, bool with_sizes) {
  Parts reply{{MapHead{2}, SharedBytes::copy_of("matches"), ArrayHead{found.ranges.size()}}};
  const auto add = [&](std::size_t number) {
    reply.all.emplace_back(static_cast<std::int64_t>(number));
  };
  for (const CommonSubsequence::Range& range : found.ranges) {
    reply.all.emplace_back(ArrayHead{with_sizes ? 3U : 2U});
    for (const std::size_t first : {range.a, range.b}) {
      reply.all.emplace_back(ArrayHead{2});
      add(first);
      add(first + range.size - 1);
    }
    if (with_sizes) add(range.size);
  }
  reply.all.emplace_back(SharedBytes::copy_of("len"));
  add(found.text.size());
  return reply;
}

}  // namespace

class Queries::Search {
 public:
  Search(const Queries& queries, const Step& query, Budget& budget, SetEscapes escapes)
      : table_(queries.table_),
        time_(queries.time_),
        query_(query),
        budget_(budget),
        escapes_(escapes) {}

  std::optional<Refusal> run(std::uint64_t seed) {
    if (query_.kind == Kind::random_key) return draw(Random{seed});
    if (query_.kind == Kind::scan) return scan();
    return match_all();
  }
  std::size_t bytes() const { return bytes_; }

  StepReply reply() const {
    if (query_.kind == Kind::random_key)
      return found_.empty() ? StepReply{Nil{}} : StepReply{SharedBytes::copy_of(found_.front())};
    const auto copies =
        found_ | std::views::transform([](auto key) { return SharedBytes::copy_of(key); });
    if (query_.kind == Kind::matching) return Values(copies.begin(), copies.end());
    Parts page{
        {ArrayHead{2}, SharedBytes::copy_of(std::to_string(next_)), ArrayHead{found_.size()}}};
    std::ranges::copy(copies, std::back_inserter(page.all));
    return page;
  }

 private:
  void keep_if_live(const Record& record) {
    if (record.has_expired(time_)) return;
    found_.push_back(record.name());
    bytes_ += record.name().size();
  }

  /// False: no work is left.
  bool look_at(const Record& record) {
    constexpr std::size_t kWorkPerKey = 64;
    if (!budget_.take(kWorkPerKey)) return false;
    const bool fits = !query_.text || matches(*query_.text, record.name(), budget_.work, escapes_);
    if (budget_.work == 0) return false;
    if (fits) keep_if_live(record);
    return true;
  }

  std::optional<Refusal> scan() {
    constexpr std::int64_t kKeysMax = 16 << 10;
    constexpr std::size_t kBytesMax = std::size_t{1} << 20;
    std::int64_t keys_left = std::clamp(query_.numbers[1], std::int64_t{1}, kKeysMax);
    std::uint32_t last_hash = 0;
    std::optional<Refusal> refusal;
    const auto from = static_cast<std::uint64_t>(query_.numbers[0]);
    table_.shards().visit_from(from, [&](std::uint32_t hash, const Record& record) {
      // Keys with the same hash have the same position, so one step returns all of them.
      if ((keys_left <= 0 || bytes_ >= kBytesMax) && hash != last_hash) {
        next_ = Shards::position_of(hash);
        return false;
      }
      --keys_left;
      last_hash = hash;
      if (!look_at(record)) refusal = too_much_work();
      return !refusal;
    });
    return refusal;
  }

  std::optional<Refusal> match_all() {
    constexpr std::uint64_t kKeysMax = 256 << 10;
    constexpr std::size_t kBytesMax = std::size_t{32} << 20;
    const bool is_complete =
        table_.size() <= kKeysMax &&
        table_.shards().visit_from(0, [&](std::uint32_t, const Record& record) {
          return look_at(record) && bytes_ <= kBytesMax;
        });
    if (is_complete) return std::nullopt;
    if (table_.size() <= kKeysMax && budget_.work == 0) return too_much_work();
    return Refusal{"ERR there are too many keys for KEYS until all servers are upgraded; use SCAN"};
  }

  std::optional<Refusal> draw(Random random) {
    constexpr int kDrawsMax = 100;
    constexpr std::size_t kWorkPerDraw = 1024;
    for (int draws = 0; draws < kDrawsMax && table_.size() > 0 && found_.empty(); ++draws) {
      if (!budget_.take(kWorkPerDraw)) return too_much_work();
      keep_if_live(table_.shards().at(random.below(table_.size())));
    }
    return std::nullopt;
  }

  const Table& table_;
  UnixTime time_;
  const Step& query_;
  Budget& budget_;
  SetEscapes escapes_;
  std::vector<std::string_view> found_ = {};
  std::size_t bytes_ = 0;  ///< of `found_`
  std::uint64_t next_ = 0;
};

Refusal too_much_work() {
  return {
      "ERR the request takes too long; use a simpler pattern, SCAN, or several smaller "
      "transactions"};
}

bool Queries::Budget::take(std::size_t amount) {
  work -= std::min(work, amount);
  return work > 0;
}

bool Queries::take_work_of_write(std::size_t amount) {
  if (amount > budget_.work) return false;
  budget_.work -= amount;
  return true;
}

const Record* Queries::find(std::string_view key) const {
  const Record* const record = table_.find(KeyView{key});
  return record == nullptr || record->has_expired(time_) ? nullptr : record;
}

StepReply Queries::answer(const Step& query, bool is_wanted) {
  const std::uint64_t seed = next_seed_++;
  if (query.kind >= Kind::scan && query.kind <= Kind::random_key)
    return search(query, seed, is_wanted);
  if (query.kind >= Kind::common_text && query.kind < Kind::scan)
    return common_subsequence_of(query, is_wanted);
  const Record* const dumped = query.kind == Kind::dump ? find(query.keys.front()) : nullptr;
  if (dumped != nullptr && !budget_.take(dumped->text().size())) return too_much_work();
  if (!is_wanted) return Nil{};
  if (query.kind == Kind::key_count) return static_cast<std::int64_t>(table_.size());
  if (query.kind == Kind::exists) {
    return std::int64_t{std::ranges::count_if(
        query.keys, [this](std::string_view key) { return find(key) != nullptr; })};
  }
  if (query.kind != Kind::values) return about_one_key(query);
  Values values;
  for (const std::string_view key : query.keys) {
    const Record* const record = find(key);
    values.push_back(record == nullptr ? std::nullopt : std::optional{record->shared_text()});
  }
  return values;
}

StepReply Queries::about_one_key(const Step& query) {
  const Record* const record = find(query.keys.front());
  const Kind kind = query.kind;
  if (kind == Kind::modified) return table_.version_of(KeyView{query.keys.front()}, time_);
  if (kind == Kind::type) return Parts{{Word{record == nullptr ? "none" : "string"}}};
  if (kind == Kind::range) return range_reply(record, query.numbers);
  if (kind == Kind::length) return std::int64_t{record == nullptr ? 0 : std::ssize(record->text())};
  if (kind >= Kind::seconds_left && kind <= Kind::deadline_milliseconds)
    return deadline_reply(kind, record, time_);
  if (record == nullptr) return Nil{};
  if (kind == Kind::encoding) return encoding_reply(record->text());
  if (kind == Kind::memory) return static_cast<std::int64_t>(record->bytes());
  if (kind == Kind::dump) return dump_of(record->value(), time_);
  return record->shared_text();
}

/// The work follows SetEscapes::before_a_match. If that may give other keys than Redis, the reply
/// comes from a second match.
StepReply Queries::search(const Step& query, std::uint64_t seed, bool is_wanted) {
  Search first{*this, query, budget_, SetEscapes::before_a_match};
  Search second{*this, query, second_match_, SetEscapes::everywhere};
  std::optional<Refusal> refusal = first.run(seed);
  if (!is_wanted) return Nil{};
  const std::string_view pattern = query.text.value_or("");
  const bool matches_again = pattern.find('\\', pattern.find('[')) != std::string_view::npos;
  if (matches_again) refusal = second.run(seed);
  if (refusal) return *std::move(refusal);
  const Search& result = matches_again ? second : first;
  found_bytes_ += result.bytes();
  if (found_bytes_ <= kFoundBytesMax) return result.reply();
  return Refusal{"ERR the keys that the transaction finds have more than " +
                 std::to_string(kFoundBytesMax) + " bytes; use several transactions"};
}

StepReply Queries::common_subsequence_of(const Step& query, bool is_wanted) {
  constexpr std::size_t kCellsMax = std::size_t{2} << 20;
  const auto text_at = [&](std::size_t at) {
    const Record* const record = find(query.keys[at]);
    return record == nullptr ? std::string_view{} : record->text();
  };
  const std::size_t cells = (text_at(0).size() + 1) * (text_at(1).size() + 1);
  if (!budget_.take(std::min(cells, kCellsMax))) return too_much_work();
  if (!is_wanted) return Nil{};
  if (cells > kCellsMax)
    return Refusal{"ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"};
  CommonSubsequence found = common_subsequence(text_at(0), text_at(1), query.numbers[0]);
  if (query.kind == Kind::common_length) return std::int64_t{std::ssize(found.text)};
  if (query.kind == Kind::common_text) return SharedBytes::take(std::move(found.text));
  return ranges_reply(found, query.kind == Kind::common_ranges_with_sizes);
}

}  // namespace proa::kv::level1
