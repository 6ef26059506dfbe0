#include "kv/data/hash.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "proa/base/detail/byte_order.hpp"

// The dictionary has the value of a field in one of two forms, also in snapshots:
//
//     value                                     if it has no deadline and ends with another byte
//     value | deadline: 6 bytes, 0: none | 0xF5
//
// No text in UTF-8 has that byte, so nearly all fields without a deadline need no space for one.

namespace proa::kv {
namespace {

constexpr char kFieldDeadlineMark = '\xF5';
constexpr std::size_t kFieldDeadlineBytes = 6;

void append_field_deadline(std::string& into, UnixTime deadline) {
  const auto bytes = big_endian(static_cast<std::uint64_t>(deadline.milliseconds));
  into += text_of(ByteView{bytes}.last(kFieldDeadlineBytes));
}

UnixTime field_deadline_at(std::string_view bytes) {
  return {static_cast<std::int64_t>(from_big_endian(view_of(bytes).first(kFieldDeadlineBytes)))};
}

bool needs_field_trailer(const Hash::Field& field) {
  return field.has_deadline() || field.value.ends_with(kFieldDeadlineMark);
}

std::string with_field_trailer(const Hash::Field& field) {
  std::string stored;
  stored.reserve(field.value.size() + kFieldDeadlineBytes + 1);
  stored += field.value;
  append_field_deadline(stored, field.deadline);
  stored += kFieldDeadlineMark;
  return stored;
}

std::string field_deadline_item(UnixTime deadline, std::string_view name) {
  std::string item;
  append_field_deadline(item, deadline);
  item += name;
  return item;
}

}  // namespace

Hash::Field Hash::field_of(const Dictionary::Entry& entry) {
  if (!entry.value.ends_with(kFieldDeadlineMark)) return {entry.name, entry.value};
  const std::size_t bytes = entry.value.size() - kFieldDeadlineBytes - 1;
  return {entry.name, entry.value.substr(0, bytes), field_deadline_at(entry.value.substr(bytes))};
}

std::string_view Hash::encoding() const {
  if (!fields_.is_listpack()) return "hashtable";
  return deadlines_.empty() ? "listpack" : "listpackex";
}

void Hash::discard(Garbage& garbage) && {
  std::move(fields_).discard(garbage);
  garbage.add(std::move(deadlines_));
}

void Hash::save(PieceSink& sink) const { fields_.save(sink); }

Result<Hash> Hash::load(PieceSource& source) {
  Hash hash;
  PROA_TRY(hash.fields_, Dictionary::load(source, Dictionary::kSmallHashMax));
  if (hash.empty()) return fail(Errc::corrupt, "a hash has no field");
  for (auto cursor = hash.fields_.at(0); cursor; cursor.next()) {
    const Dictionary::Entry entry = *cursor;
    if (!entry.value.ends_with(kFieldDeadlineMark)) continue;
    if (entry.value.size() <= kFieldDeadlineBytes || field_of(entry).deadline > kDeadlineMax)
      return fail(Errc::corrupt, "a field of a hash has an invalid deadline");
    hash.add_deadline(field_of(entry));
    PROA_TRY(source.expect_room(hash.bytes()));
  }
  return hash;
}

std::optional<Hash::Field> Hash::find(std::string_view name, UnixTime now) const {
  const auto stored = fields_.find(name);
  if (!stored) return std::nullopt;
  const Field field = field_of({name, *stored});
  if (field.has_expired(now)) return std::nullopt;
  return field;
}

bool Hash::set(const Field& field, UnixTime now) {
  return set_at(fields_.place_of(field.name), field, now);
}

void Hash::set_deadline(std::string_view name, UnixTime deadline) {
  const Dictionary::Place place = fields_.place_of(name);
  PROA_ASSERT(place.value.has_value());
  const std::string value{field_of({name, *place.value}).value};
  set_at(place, {name, value, deadline}, {});
}

bool Hash::set_at(const Dictionary::Place& place, const Field& field, UnixTime now) {
  PROA_ASSERT(field.deadline >= UnixTime{} && field.deadline <= kDeadlineMax);
  const Field old = field_of({field.name, place.value.value_or("")});
  if (old.deadline != field.deadline) {
    erase_deadline(old);
    add_deadline(field);
  }
  if (needs_field_trailer(field)) {
    fields_.set_at(place, field.name, with_field_trailer(field));
  } else {
    fields_.set_at(place, field.name, field.value);
  }
  return !place.value || old.has_expired(now);
}

bool Hash::erase(std::string_view name, UnixTime now) {
  const Dictionary::Place place = fields_.place_of(name);
  if (!place.value) return false;
  const Field field = field_of({name, *place.value});
  if (field.has_expired(now)) return false;
  erase_deadline(field);
  fields_.erase_at(place.rank);
  return true;
}

UnixTime Hash::first_deadline() const {
  return deadlines_.empty() ? UnixTime{} : field_deadline_at(deadlines_[0]);
}

bool Hash::has_expired(UnixTime now) const {
  return !deadlines_.empty() && deadlines_.size() == size() && due(now) == size();
}

bool Hash::has_deadline_between(UnixTime after, UnixTime until) const {
  return due(until) > due(after);
}

std::size_t Hash::erase_due(UnixTime now, std::size_t fields_max) {
  const std::size_t count = std::min<std::uint64_t>(due(now), fields_max);
  for (std::size_t i = 0; i < count; ++i) {
    fields_.erase(deadlines_[0].substr(kFieldDeadlineBytes));
    deadlines_.erase(0);
  }
  return count;
}

void Hash::move_deadlines_back(std::int64_t milliseconds) {
  const Tree before = deadlines_;
  for (auto item = before.at(0); item; item.next()) {
    const std::int64_t moved = field_deadline_at(*item).milliseconds - milliseconds;
    set_deadline((*item).substr(kFieldDeadlineBytes), {std::max<std::int64_t>(moved, 1)});
  }
}

std::uint64_t Hash::due(UnixTime now) const {
  if (deadlines_.empty() || now < first_deadline()) return 0;
  const UnixTime next = {std::min(now, kDeadlineMax).milliseconds + 1};
  return deadlines_.lower_bound(field_deadline_item(next, {})).rank();
}

void Hash::add_deadline(const Field& field) {
  if (!field.has_deadline()) return;
  const std::string item = field_deadline_item(field.deadline, field.name);
  deadlines_.insert(deadlines_.lower_bound(item).rank(), item);
}

void Hash::erase_deadline(const Field& field) {
  if (!field.has_deadline()) return;
  deadlines_.erase(deadlines_.lower_bound(field_deadline_item(field.deadline, field.name)).rank());
}

}  // namespace proa::kv
