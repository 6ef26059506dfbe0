#include "kv/data/sorted_set.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstring>
#include <string>
#include <utility>

namespace proa::kv {
namespace {

constexpr std::size_t kScoreBytes = 8;
constexpr std::uint64_t kScoreSign = std::uint64_t{1} << 63;

constexpr std::uint64_t score_bits_swapped(std::uint64_t bits) {
  return std::endian::native == std::endian::big ? bits : std::byteswap(bits);
}

/// Big endian, with the sign inverted, and all other bits too for a negative score.
class ScoreBytes {
 public:
  explicit ScoreBytes(double score) {
    const auto bits = score == 0 ? 0 : std::bit_cast<std::uint64_t>(score);
    bytes_ = std::bit_cast<Bytes>(score_bits_swapped(score < 0 ? ~bits : bits | kScoreSign));
  }
  std::string_view view() const { return {bytes_.data(), bytes_.size()}; }

 private:
  using Bytes = std::array<char, kScoreBytes>;
  Bytes bytes_ = {};
};

double score_at_start_of(std::string_view item) {
  std::uint64_t bits = 0;
  std::memcpy(&bits, item.data(), kScoreBytes);
  bits = score_bits_swapped(bits);
  return std::bit_cast<double>((bits & kScoreSign) != 0 ? bits ^ kScoreSign : ~bits);
}

bool begins_with_a_score(std::string_view item) {
  if (item.size() < kScoreBytes) return false;
  const double score = score_at_start_of(item);
  return !std::isnan(score) && item.starts_with(ScoreBytes(score).view());
}

bool suits_small_sorted_set(std::uint64_t size, std::string_view member) {
  return size <= Dictionary::kSmallSetMax && member.size() <= Dictionary::kShortBytesMax;
}

}  // namespace

SortedSet::Element SortedSet::Cursor::operator*() const {
  return {(*place_).substr(kScoreBytes), score_at_start_of(*place_)};
}

void SortedSet::discard(Garbage& garbage) && {
  garbage.add(std::move(items_));
  std::move(scores_).discard(garbage);
}

void SortedSet::save(PieceSink& sink) const {
  sink.add_number(is_small() ? 1 : 0);
  sink.add_number(size());
  for (Tree::Cursor item = items_.at(0); item; item.next())
    sink.add(*item);
}

Result<SortedSet> SortedSet::load(PieceSource& source) {
  PROA_TRY(const std::uint64_t small, source.next_number());
  PROA_TRY(const std::uint64_t size, source.next_number());
  if (small > 1 || size == 0) return fail(Errc::corrupt, "a sorted set has an invalid header");
  SortedSet set;
  while (set.size() < size) {
    PROA_TRY(const std::string_view item, source.next());
    if (!begins_with_a_score(item) || (!set.empty() && item <= set.items_[set.size() - 1])) {
      return fail(Errc::corrupt, "a sorted set has an invalid score or order");
    }
    const std::string_view member = item.substr(kScoreBytes);
    const bool fits = small == 1 ? suits_small_sorted_set(size, member) && !set.score_of(member)
                                 : set.scores_.add(member, item.substr(0, kScoreBytes));
    if (!fits) return fail(Errc::corrupt, "a sorted set repeats a member or exceeds its form");
    set.items_.push_back(item);
    PROA_TRY(source.expect_room(set.bytes()));
  }
  return set;
}

SortedSet::Cursor SortedSet::lower_bound(double score, std::string_view member) const {
  const ScoreBytes head(score);
  std::array<char, 128> key = {};
  if (kScoreBytes + member.size() > key.size()) {
    return Cursor(items_.lower_bound(std::string(head.view()).append(member)));
  }
  std::ranges::copy(member, std::ranges::copy(head.view(), key.begin()).out);
  return Cursor(items_.lower_bound({key.data(), kScoreBytes + member.size()}));
}

Dictionary::Page SortedSet::scan(std::uint64_t cursor, std::uint64_t count) const {
  return is_small() ? Dictionary::Page{.count = size()} : scores_.scan(cursor, count);
}

SortedSet::Element SortedSet::scanned(std::uint64_t rank) const {
  if (is_small()) return *at(rank);
  const Dictionary::Entry entry = scores_[rank];
  return {entry.name, score_at_start_of(entry.value)};
}

SortedSet::Place SortedSet::place_of(std::string_view member) const {
  if (!is_small()) {
    const Dictionary::Place place = scores_.place_of(member);
    return {place.value.transform(score_at_start_of), place.rank};
  }
  for (Tree::Cursor item = items_.at(0); item; item.next()) {
    if ((*item).substr(kScoreBytes) == member) return {score_at_start_of(*item), item.rank()};
  }
  return {};
}

bool SortedSet::add(std::string_view member, double score) {
  const Place place = place_of(member);
  set_at(place, member, score);
  return !place.score;
}

void SortedSet::set_at(const Place& place, std::string_view member, double score) {
  const ScoreBytes head(score);
  if (place.score) erase_item(place, member);
  items_.insert(lower_bound(score, member).rank(), head.view(), member);
  if (is_small()) {
    if (!suits_small_sorted_set(size(), member)) fill_scores();
    return;
  }
  Dictionary::Place entry{.rank = place.rank};
  if (place.score) entry.value = scores_[place.rank].value;
  scores_.set_at(entry, member, head.view());
}

bool SortedSet::erase(std::string_view member) {
  const Place place = place_of(member);
  if (!place.score) return false;
  erase_item(place, member);
  if (!is_small()) scores_.erase_at(place.rank);
  return true;
}

void SortedSet::erase(std::uint64_t first, std::uint64_t count, Garbage& garbage) {
  if (count == size()) return std::exchange(*this, {}).discard(garbage);
  if (!is_small() && count > size() / 2) {
    items_.erase(first, count, garbage);
    std::exchange(scores_, Dictionary{0}).discard(garbage);
    return fill_scores();
  }
  if (!is_small()) {
    for (Cursor item = at(first); item.rank() < first + count; item.next()) {
      scores_.erase((*item).member);
    }
  }
  if (count == 1) return items_.erase(first);
  items_.erase(first, count, garbage);
}

void SortedSet::erase_item(const Place& place, std::string_view member) {
  items_.erase(is_small() ? place.rank : lower_bound(*place.score, member).rank());
}

void SortedSet::fill_scores() {
  for (Tree::Cursor item = items_.at(0); item; item.next()) {
    scores_.add((*item).substr(kScoreBytes), (*item).substr(0, kScoreBytes));
  }
}

}  // namespace proa::kv
