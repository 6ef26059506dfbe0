#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "kv/keys/table.hpp"
#include "kv/level1/limits.hpp"
#include "kv/pattern.hpp"
#include "kv/level1/query.hpp"
#include "kv/level1/reply.hpp"

namespace proa::kv {

/// The reply to a command for which no work is left.
Refusal too_much_work();

/// Answers queries from a table. A key whose deadline is at or before the time of the log is
/// absent.
class TableReader {
 public:
  /// `now` is the caller's clock, which may be ahead of the log. `seed` decides the random key.
  /// `work_left` is what the query may cost, see kWorkMax.
  TableReader(const Table& table, UnixTime log_time, UnixTime now, std::uint64_t seed,
              std::size_t work_left = kWorkMax, SetEscapes escapes = SetEscapes::everywhere)
      : table_(table),
        log_time_(log_time),
        now_(now > log_time ? now : log_time),
        seed_(seed),
        work_left_(work_left),
        escapes_(escapes) {}

  StepReply answer(const Query& query);
  /// Refuses the query if the keys that it finds have more than `key_bytes_left`, which it lowers.
  /// The work of the query is the same then.
  StepReply answer(const Query& query, std::size_t& key_bytes_left);
  /// The answer must not be used before another entry of the log, see Store::answer.
  bool needs_entry() const { return needs_entry_; }
  std::size_t work_left() const { return work_left_; }

 private:
  Table::Found find(ByteView key);
  bool is_live(UnixTime deadline);
  /// False: nothing is left.
  bool take_work(std::size_t amount);
  bool fits(const SharedBytes& pattern, KeyView key);
  SharedBytes copy_of_found(std::string_view key);
  StepReply value_of(ByteView key);
  Values values_of(const std::vector<SharedBytes>& keys);
  std::int64_t count_existing(const std::vector<SharedBytes>& keys);
  std::int64_t length_of(ByteView key);
  std::int64_t version_of(ByteView key);
  std::int64_t time_of(QueryKind kind, ByteView key);
  StepReply type_of(ByteView key);
  StepReply encoding_of(ByteView key);
  StepReply range_of(const Query& query);
  StepReply common_subsequence_of(const Query& query);
  StepReply scan(const Query& query);
  StepReply matching(const SharedBytes& pattern);
  StepReply random_key();
  StepReply memory_of(ByteView key);
  StepReply dump(ByteView key);

  const Table& table_;
  UnixTime log_time_;
  UnixTime now_;
  std::uint64_t seed_;
  std::size_t work_left_;
  SetEscapes escapes_;
  std::size_t found_bytes_ = 0;  ///< of keys
  std::size_t found_bytes_max_ = SIZE_MAX;
  bool needs_entry_ = false;
};

}  // namespace proa::kv
