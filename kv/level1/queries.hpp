#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "kv/keys/table.hpp"
#include "kv/level1/command.hpp"
#include "kv/level1/reply.hpp"
#include "kv/pattern.hpp"

namespace proa::kv::level1 {

/// What all steps of an entry may cost together: steps that compare a key with a pattern, cells of
/// LCS, and the values of SETRANGE and DUMP. A SETRANGE beyond it is refused, so each count is a
/// part of the effect.
inline constexpr std::size_t kWorkMax = std::size_t{128} << 20;
Refusal too_much_work();

/// Answers the queries of one entry.
class Queries {
 public:
  Queries(const Table& table, LogIndex index, UnixTime time)
      : table_(table), time_(time), next_seed_(index.value * kStepsPerTransactionMax) {}

  /// If the reply is not wanted, only the work is right.
  StepReply answer(const Step& query, bool is_wanted);
  const Record* find(std::string_view key) const;  ///< not a key that has expired
  bool take_work_of_write(std::size_t amount);     ///< false: it is refused

 private:
  struct Budget {
    std::size_t work = kWorkMax;
    bool take(std::size_t amount);  ///< false: nothing is left
  };
  /// One run of SCAN, KEYS or RANDOMKEY.
  class Search;

  StepReply search(const Step& query, std::uint64_t seed, bool is_wanted);
  StepReply about_one_key(const Step& query);
  StepReply common_subsequence_of(const Step& query, bool is_wanted);

  static constexpr std::size_t kFoundBytesMax = std::size_t{128} << 20;

  const Table& table_;
  UnixTime time_;
  std::uint64_t next_seed_;
  Budget budget_ = {};
  Budget second_match_ = {};
  std::size_t found_bytes_ = 0;  ///< of the keys in all replies
};

inline StepReply value_or_nil(const Record* record) {
  return record == nullptr ? StepReply{Nil{}} : StepReply{record->shared_text()};
}

}  // namespace proa::kv::level1
