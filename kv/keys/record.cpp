#include "kv/keys/record.hpp"

#include <algorithm>
#include <cstring>
#include <memory>
#include <type_traits>
#include <utility>

#include "kv/data/edited_value.hpp"
#include "kv/limits.hpp"
#include "proa/base/checksum.hpp"

namespace proa::kv {
namespace {

static_assert(sizeof(Record) == 16);
static_assert(kKeyBytesMax < std::size_t{1} << 17);

// Estimates: a key's share of a bucket, its item in Deadlines, and the owner of a long string.
constexpr std::uint64_t kBucketShareBytes = 20;
constexpr std::uint64_t kDueItemBytes = 20;
constexpr std::uint64_t kTextOwnerBytes = 48;

constexpr std::uint32_t kUsageSecondsMask = (1U << 24) - 1;
/// The clock of a read may be so far ahead of that of a later entry.
constexpr std::uint32_t kUsageSecondsAheadMax = 3600;

std::uint32_t usage_seconds(UnixTime time) {
  return static_cast<std::uint32_t>(time.milliseconds / 1000);
}

}  // namespace

void Usage::count(UnixTime now, Random& random) {
  const std::uint8_t before = std::max(frequency(now), kFirstFrequency);
  const bool is_first = frequency_ == 0 && seconds_ == 0;
  const bool grows = !is_first && before < UINT8_MAX &&
                     random.below(std::uint64_t{10} * (before - kFirstFrequency + 0U) + 1) == 0;
  set(now, static_cast<std::uint8_t>(before + (grows ? 1 : 0)));
}

void Usage::set(UnixTime last_use, std::uint8_t frequency) {
  seconds_ = usage_seconds(last_use) & kUsageSecondsMask;
  frequency_ = frequency;
}

std::int64_t Usage::idle_seconds(UnixTime now) const {
  const std::uint32_t idle = (usage_seconds(now) - seconds_) & kUsageSecondsMask;
  return idle > kUsageSecondsMask - kUsageSecondsAheadMax ? 0 : idle;
}

std::uint8_t Usage::frequency(UnixTime now) const {
  const std::int64_t left = std::int64_t{frequency_} - idle_seconds(now) / 60;
  return static_cast<std::uint8_t>(std::max<std::int64_t>(left, 0));
}

KeyView::KeyView(std::string_view key) : text(key), hash(crc32c(view_of(key))) {}

Shared<Record> Record::allocate(std::uint32_t kind, std::string_view name, std::size_t text_bytes,
                                UnixTime deadline) {
  PROA_ASSERT(name.size() <= kKeyBytesMax);
  // An open collection must keep its address when it gets a deadline.
  const bool is_string = kind == std::to_underlying(Type::string) || kind == kLongString;
  const bool has_deadline = !is_string || deadline != UnixTime{};
  const std::size_t bytes = (has_deadline ? sizeof(UnixTime) : 0) + kObjectBytes[kind];
  Shared<Record> record{new (::operator new(rounded(bytes + name.size() + text_bytes))) Record};
  record->name_bytes_ = name.size() & 0x1FFFFU;
  record->text_bytes_ = text_bytes & kShortTextBytesMax;
  record->kind_ = kind & 7U;
  record->has_deadline_ = has_deadline ? 1 : 0;
  if (has_deadline) new (record->at(0)) UnixTime{deadline};
  std::ranges::copy(name, record->at(bytes));
  return record;
}

Shared<Record> Record::make(std::string_view name, std::string_view text, UnixTime deadline) {
  if (text.size() > kShortTextBytesMax) return holding(name, SharedBytes::copy_of(text), deadline);
  Shared<Record> record = allocate(std::to_underlying(Type::string), name, text.size(), deadline);
  std::ranges::copy(text, record->text_to_change().data());
  return record;
}

Shared<Record> Record::make(std::string_view name, Value value, UnixTime deadline) {
  const auto* const text = std::get_if<SharedBytes>(&value);
  const bool is_short = text != nullptr && text->size() <= kShortTextBytesMax;
  return is_short ? make(name, text_of(*text), deadline)
                  : holding(name, std::move(value), deadline);
}

Shared<Record> Record::holding(std::string_view name, Value value, UnixTime deadline) {
  const auto kind = value.index() == 0 ? kLongString : static_cast<std::uint32_t>(value.index());
  Shared<Record> record = allocate(kind, name, 0, deadline);
  std::visit(
      [&]<class Object>(Object& object) {
        static_assert(alignof(Object) <= alignof(Record));
        new (record->at(record->object_offset())) Object{std::move(object)};
      },
      value);
  return record;
}

Shared<Record> Record::copy(UnixTime deadline, std::size_t text_bytes_min) const {
  if (kind_ != std::to_underlying(Type::string) || text_bytes_min > kShortTextBytesMax)
    return holding(name(), value(), deadline);
  const std::size_t bytes = std::max(text().size(), text_bytes_min);
  Shared<Record> record = allocate(kind_, name(), bytes, deadline);
  const std::span<char> to = record->text_to_change();
  std::fill(std::ranges::copy(text(), to.begin()).out, to.end(), '\0');
  return record;
}

void Record::drop_owner(const Record* record) {
  const bool is_last =
      record->has_one_owner() || record->owners_.fetch_sub(1, std::memory_order_acq_rel) == 1;
  if (!is_last) return;
  if (record->kind_ == kLongString) std::destroy_at(record->long_text());
  record->visit_collection([](const auto& collection) { std::destroy_at(&collection); });
  ::operator delete(const_cast<Record*>(record));
}

std::size_t Record::allocated_bytes(std::size_t text_bytes) const {
  return rounded(name_offset() + name_bytes_ + text_bytes);
}

std::uint64_t Record::bytes() const {
  if (type() == Type::string) {
    const std::uint64_t share = kBucketShareBytes + (has_deadline_ != 0 ? kDueItemBytes : 0);
    const std::uint64_t outside = kind_ == kLongString ? kTextOwnerBytes + text().size() : 0;
    return share + allocated_bytes(text_bytes_) + outside;
  }
  std::uint64_t bytes = kBucketShareBytes + allocated_bytes(0);
  visit_collection([&](const auto& collection) { bytes += collection.bytes(); });
  return bytes;
}

SharedBytes Record::shared_text() const {
  return kind_ == kLongString ? *long_text() : SharedBytes::copy_of(text());
}

Value Record::value() const {
  if (type() == Type::string) return shared_text();
  Value value;
  visit_collection([&](const auto& collection) { value = collection; });
  return value;
}

UnixTime Record::first_field_deadline() const {
  const Hash* const hash = as<Hash>();
  return hash == nullptr ? UnixTime{} : hash->first_deadline();
}

void Record::set_modified(LogIndex index) {
  modified_high_ = static_cast<std::uint16_t>(index.value >> 32);
  modified_low_ = static_cast<std::uint32_t>(index.value);
}

bool Record::set_deadline(UnixTime deadline) {
  const bool needs_room = type() != Type::string || deadline != UnixTime{};
  if (needs_room != (has_deadline_ != 0)) return false;
  if (needs_room) *object<UnixTime>(0) = deadline;
  return true;
}

bool Record::has_room_for(std::size_t text_bytes) const {
  return kind_ == std::to_underlying(Type::string) && text_bytes <= kShortTextBytesMax &&
         allocated_bytes(text_bytes) == allocated_bytes(text_bytes_);
}

bool Record::set_text(std::string_view text, UnixTime deadline) {
  if (!has_room_for(text.size()) || !set_deadline(deadline)) return false;
  text_bytes_ = text.size() & kShortTextBytesMax;
  if (!text.empty()) std::memmove(text_to_change().data(), text.data(), text.size());
  return true;
}

bool Record::extend_text(std::size_t bytes, std::size_t idle_owners) {
  if (kind_ == kLongString) {
    make_editable(*long_text(), bytes, idle_owners);
    return true;
  }
  const std::size_t before = text_bytes_;
  if (bytes <= before) return true;
  if (!has_room_for(bytes)) return false;
  text_bytes_ = bytes & kShortTextBytesMax;
  std::ranges::fill(text_to_change().subspan(before), '\0');
  return true;
}

std::span<char> Record::text_to_change() {
  if (kind_ == kLongString) return editable_bytes(*long_text());
  return {at(name_offset() + name_bytes_), text_bytes_};
}

}  // namespace proa::kv
