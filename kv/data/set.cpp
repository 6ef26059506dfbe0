#include "kv/data/set.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <ranges>

#include "kv/integer.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv {
namespace {

/// Integers of 2, 4 or 8 bytes.
struct PackedIntegers {
  std::string_view bytes = {};
  std::size_t width = 2;

  std::size_t size() const { return bytes.size() / width; }
  std::int64_t operator[](std::size_t rank) const {
    const std::byte* const at = view_of(bytes).data() + rank * width;
    if (width == 2) return static_cast<std::int16_t>(from_little_endian<std::uint16_t>(at));
    if (width == 4) return static_cast<std::int32_t>(from_little_endian<std::uint32_t>(at));
    return static_cast<std::int64_t>(from_little_endian<std::uint64_t>(at));
  }
  std::size_t count_below(std::int64_t number) const {
    const auto ranks = std::views::iota(0U, static_cast<unsigned>(size()));
    const auto is_below = [&](unsigned rank) { return (*this)[rank] < number; };
    return static_cast<std::size_t>(std::ranges::partition_point(ranks, is_below) - ranks.begin());
  }
  std::optional<std::size_t> rank_of(std::string_view member) const {
    const auto number = parse_integer(member);
    const std::size_t rank = number ? count_below(*number) : size();
    if (rank == size() || (*this)[rank] != *number) return std::nullopt;
    return rank;
  }
  bool is_ascending() const {
    for (std::size_t rank = 1; rank < size(); ++rank) {
      if ((*this)[rank - 1] >= (*this)[rank]) return false;
    }
    return true;
  }
};

/// Builds the bytes of PackedIntegers without an allocation.
class IntegerPacker {
 public:
  explicit IntegerPacker(std::size_t width) : width_(width) {}

  void add(std::int64_t number) {
    const auto bytes = little_endian(static_cast<std::uint64_t>(number));
    append(text_of(bytes).substr(0, width_));
  }
  void add(const PackedIntegers& from, std::size_t first, std::size_t end) {
    if (from.width == width_)
      return append(from.bytes.substr(first * width_, (end - first) * width_));
    for (; first < end; ++first)
      add(from[first]);
  }
  std::string_view bytes() const { return {bytes_.data(), size_}; }

 private:
  void append(std::string_view bytes) { size_ += bytes.copy(bytes_.data() + size_, bytes.size()); }

  std::size_t width_;
  std::size_t size_ = 0;
  std::array<char, Set::kIntegersMax * sizeof(std::int64_t)> bytes_;
};

std::uint8_t packed_width_of(std::int64_t number) {
  if (std::in_range<std::int16_t>(number)) return 2;
  return std::in_range<std::int32_t>(number) ? 4 : 8;
}

}  // namespace

Set::Cursor::Cursor(const Set& set, std::uint64_t rank)
    : entry_(set.members_.at(set.has_integers() ? std::uint64_t{rank >= set.size()} : rank)),
      width_(set.width_) {
  if (width_ != 0 && entry_) integers_ = (*entry_).value.substr(rank * width_);
}

std::string_view Set::Cursor::operator*() const {
  if (width_ == 0) return (*entry_).name;
  char* const digits = digits_.data();
  return {digits,
          std::to_chars(digits, digits + digits_.size(), PackedIntegers{integers_, width_}[0]).ptr};
}

void Set::Cursor::next() {
  integers_.remove_prefix(width_);
  if (integers_.empty()) entry_.next();
}

std::string_view Set::integers() const { return empty() ? std::string_view{} : members_[0].value; }

std::uint64_t Set::size() const {
  return has_integers() ? integers().size() / width_ : members_.size();
}

std::string_view Set::encoding() const {
  if (has_integers()) return "intset";
  return members_.is_listpack() ? "listpack" : "hashtable";
}

bool Set::contains(std::string_view member) const {
  if (has_integers()) return PackedIntegers{integers(), width_}.rank_of(member).has_value();
  return members_.find(member).has_value();
}

Dictionary::Page Set::scan(std::uint64_t cursor, std::uint64_t count) const {
  return has_integers() ? Dictionary::Page{.count = size()} : members_.scan(cursor, count);
}

bool Set::add(std::string_view member) {
  if (has_integers()) {
    if (contains(member)) return false;
    const auto number = parse_integer(member);
    if (number && size() < Set::kIntegersMax) {
      add_integer(*number);
      return true;
    }
    spell_integers();
  }
  return members_.add(member, {});
}

void Set::add_integer(std::int64_t number) {
  const PackedIntegers old{integers(), width_};
  const std::size_t rank = old.count_below(number);
  width_ = std::max(width_, packed_width_of(number));
  IntegerPacker packer{width_};
  packer.add(old, 0, rank);
  packer.add(number);
  packer.add(old, rank, old.size());
  members_.set({}, packer.bytes());
}

void Set::spell_integers() {
  Dictionary names{Dictionary::kSmallSetMax};
  for (Cursor member = at(0); member; member.next())
    names.add(*member, {});
  members_ = std::move(names);
  width_ = 0;
}

bool Set::erase(std::string_view member) {
  if (!has_integers()) return members_.erase(member);
  const auto rank = PackedIntegers{integers(), width_}.rank_of(member);
  if (rank) erase_at(*rank);
  return rank.has_value();
}

void Set::erase_at(std::uint64_t rank) {
  if (!has_integers() || size() == 1) return members_.erase_at(rank);
  const PackedIntegers old{integers(), width_};
  IntegerPacker packer{width_};
  packer.add(old, 0, rank);
  packer.add(old, rank + 1, old.size());
  members_.set({}, packer.bytes());
}

void Set::save(PieceSink& sink) const {
  sink.add_number(width_);
  has_integers() ? sink.add(integers()) : members_.save(sink);
}

Result<Set> Set::load(PieceSource& source) {
  PROA_TRY(const std::uint64_t width, source.next_number());
  Set set;
  set.width_ = static_cast<std::uint8_t>(width);
  if (width == 0) {
    PROA_TRY(set.members_, Dictionary::load(source, Dictionary::kSmallSetMax));
    for (Dictionary::Cursor entry = set.members_.at(0); entry; entry.next()) {
      if (!(*entry).value.empty()) return fail(Errc::corrupt, "a member of a set has a value");
    }
  } else if (width == 2 || width == 4 || width == 8) {
    PROA_TRY(const std::string_view bytes, source.next());
    const PackedIntegers numbers{bytes, width};
    if (bytes.size() % width != 0 || numbers.size() > Set::kIntegersMax || !numbers.is_ascending())
      return fail(Errc::corrupt, "the integers of a set are invalid");
    if (!bytes.empty()) set.members_.set({}, bytes);
  }
  if (set.empty()) return fail(Errc::corrupt, "a set is empty or has an invalid form");
  return set;
}

}  // namespace proa::kv
