#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/data/set.hpp"
#include "kv/data/sorted_set.hpp"

// What the commands of sorted sets, of places and SORT share.

namespace proa::kv {

/// The options of ZADD.
struct AddOptions {
  bool only_new = false;
  bool only_existing = false;
  bool only_greater = false;
  bool only_less = false;
  bool counts_changes = false;
  bool increments = false;  ///< then there is only one member
};

/// Adds the members of one command to the sorted set of its first key.
class MemberAdder {
 public:
  MemberAdder(Call& call, SortedSet& set, const AddOptions& options)
      : call_(call), set_(set), options_(options) {}

  void add(std::string_view member, double score);
  void finish();  ///< writes the reply

 private:
  Call& call_;
  SortedSet& set_;
  AddOptions options_;
  std::uint64_t added_ = 0;
  std::uint64_t moved_ = 0;
  std::optional<double> last_score_ = {};  ///< nothing: an option has prevented the change
};

/// Elements with consecutive ranks.
struct RankRange {
  std::uint64_t first = 0;  ///< the lowest rank, also if it is reversed
  std::uint64_t count = 0;
  bool is_reversed = false;

  /// `length` elements from `position` on.
  static RankRange of(const SortedSet& set, std::uint64_t position, std::uint64_t length,
                      bool from_end) {
    return {from_end ? set.size() - position - length : position, length, from_end};
  }

  template <class Visit>
  void for_each(const SortedSet& set, Visit visit) const {
    if (count == 0) return;
    SortedSet::Cursor at = set.at(is_reversed ? first + count - 1 : first);
    visit(*at);
    for (std::uint64_t i = 1; i < count; ++i) {
      is_reversed ? at.previous() : at.next();
      visit(*at);
    }
  }
};

/// How a reply lists elements.
enum class Scores : std::uint8_t { none, flat, paired };
/// For WITHSCORES, whose form depends on the protocol.
Scores scores_if(bool wanted, const ReplyWriter& reply);
void begin_elements(ReplyWriter& reply, std::uint64_t count, Scores scores);
void write_element(ReplyWriter& reply, const SortedSet::Element& element, Scores scores);
void write_range(ReplyWriter& reply, const SortedSet& set, const RankRange& range, Scores scores);

/// Keeps members of a Set beyond their cursor, which holds the digits of an integer.
class KeptMembers {
 public:
  std::string_view keep(const Set& set, std::string_view member);

 private:
  std::set<std::string, std::less<>> integers_ = {};
};

}  // namespace proa::kv
