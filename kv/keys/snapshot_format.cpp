#include "kv/keys/snapshot_format.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kv/keys/snapshot_blocks.hpp"
#include "kv/limits.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kMagic = "proa kv\n";
constexpr std::uint32_t kVersionWithTime = 2;
constexpr std::uint32_t kVersionWithTypes = 3;
constexpr std::size_t kHeaderBytes = 20;
constexpr std::size_t kHeaderBytesWithTime = 16;  ///< after the others
constexpr std::uint8_t kDefinitionRecord = 252;
constexpr std::uint8_t kSettingRecord = 253;
constexpr std::uint8_t kDatabaseRecord = 254;
constexpr std::uint8_t kDeletedKeyRecord = 255;
constexpr UnixTime kFirstDeadline{1};  ///< 0 means that there is none

void write_table(const TableImage& table, bool has_deadlines, SnapshotBlockWriter& to) {
  for (const DeletedKeys::Key& key : table.deleted.keys()) {
    if (key.modified == LogIndex{}) continue;
    to.bytes().u8(kDeletedKeyRecord).varint(key.modified.value).u32(key.hash);
  }
  table.shards.visit_from(0, [&](std::uint32_t, const Record& record) {
    to.bytes().u8(std::to_underlying(record.type())).varint(record.modified().value);
    if (has_deadlines) to.add_number(static_cast<std::uint64_t>(record.deadline().milliseconds));
    to.add(record.name());
    if (record.type() == Type::string) to.add(record.text());
    record.visit_collection([&](const auto& collection) { collection.save(to); });
    return to.end_record();
  });
}

struct SnapshotHeader {
  std::uint32_t version = 0;
  std::uint64_t keys = 0;
  std::optional<UnixTime> log_time = {};
  LogIndex forgotten = {};
  std::uint32_t checksum = 0;
};

Result<SnapshotHeader> read_snapshot_header(ByteSource& source) {
  std::array<std::byte, kHeaderBytes> bytes = {};
  PROA_TRY(read_snapshot_bytes(source, bytes));
  if (text_of(ByteView{bytes}.first(kMagic.size())) != kMagic) {
    return fail(Errc::corrupt,
                "not a snapshot of the key-value store: it does not start with `proa kv`");
  }
  ByteReader from{ByteView{bytes}.subspan(kMagic.size())};
  SnapshotHeader header{.version = from.u32(), .keys = from.u64(), .checksum = crc32c(bytes)};
  if (header.version == 0 || header.version > kVersionWithTypes) {
    return fail(Errc::unsupported_protocol,
                "the snapshot of the key-value store has version " +
                    std::to_string(header.version) + ", this server reads up to " +
                    std::to_string(kVersionWithTypes) + "; install the version that wrote it");
  }
  if (header.version < kVersionWithTime) return header;
  std::array<std::byte, kHeaderBytesWithTime> more = {};
  PROA_TRY(read_snapshot_bytes(source, more));
  ByteReader from_more{more};
  const std::uint64_t time = from_more.u64();
  header.forgotten.value = from_more.u64();
  if (time > static_cast<std::uint64_t>(kClockMax.milliseconds))
    return fail(damaged_snapshot("the snapshot has the impossible time " + std::to_string(time)));
  header.log_time = UnixTime{static_cast<std::int64_t>(time)};
  header.checksum = crc32c(more, header.checksum);
  return header;
}

/// Puts the records of a snapshot into a state.
class SnapshotLoader {
 public:
  SnapshotLoader(SnapshotBlockReader& from, LogIndex changed_at, StoredState& into)
      : from_(from), changed_at_(changed_at), state_(into) {}

  Result<void> read_record() {
    PROA_TRY(const std::string_view first, from_.raw(1));
    const auto type = static_cast<std::uint8_t>(first.front());
    const Databases& all = state_.databases;
    if (type == std::to_underlying(Type::string)) return read_key(Type::string);
    if (type == kDeletedKeyRecord && all.log_time) return read_deleted_key();
    if (all.has_batches) {
      if (type <= std::to_underlying(Type::stream)) return read_key(static_cast<Type>(type));
      if (type == kDefinitionRecord) return read_definition();
      if (type == kSettingRecord) return read_setting();
      if (type == kDatabaseRecord) return read_database();
    }
    return fail(Errc::unsupported_protocol,
                "the snapshot holds a value of type " + std::to_string(type) +
                    ", which this server does not know; install the version that wrote it");
  }

 private:
  Table& table() { return state_.databases.to_change(database_); }

  Result<std::uint64_t> read_number(std::uint64_t max) {
    PROA_TRY(const std::uint64_t number, from_.next_number());
    if (number > max) return fail(damaged_snapshot("a number of the snapshot is above its limit"));
    return number;
  }

  Result<LogIndex> read_index() {
    PROA_TRY(const std::uint64_t index, read_number(Record::kModifiedMax.value));
    return std::max(LogIndex{index}, changed_at_);
  }

  Result<void> read_definition() {
    PROA_TRY(const std::uint64_t kind, read_number(kDefinedKinds - 1));
    PROA_TRY(const std::string_view piece, from_.next());
    const std::string name{piece};
    PROA_TRY(const std::string_view text, from_.next());
    state_.databases.definitions.set(static_cast<Defined>(kind), name, text);
    return {};
  }

  Result<void> read_setting() {
    PROA_TRY(const std::string_view piece, from_.next());
    const std::string name{piece};
    PROA_TRY(const std::string_view value, from_.next());
    Settings settings = *state_.databases.settings;
    if (const Result<void> set = settings.set(name, value); !set)
      return fail(damaged_snapshot("a setting of the snapshot is invalid: " + set.error().detail));
    state_.databases.settings = std::make_shared<const Settings>(std::move(settings));
    return {};
  }

  Result<void> read_database() {
    PROA_TRY(database_, read_number(kDatabases - 1));
    PROA_TRY(const LogIndex forgotten, read_index());
    PROA_TRY(const std::uint64_t swapped_at, read_number(forgotten.value));
    table().remember_deletions(forgotten);
    table().set_swapped_at(LogIndex{swapped_at});
    return {};
  }

  Result<void> read_deleted_key() {
    PROA_TRY(const LogIndex modified, read_index());
    PROA_TRY(const std::string_view hash, from_.raw(sizeof(std::uint32_t)));
    table().add_deleted({.hash = ByteReader{view_of(hash)}.u32(), .modified = modified});
    return {};
  }

  Result<UnixTime> read_deadline() {
    if (!state_.databases.log_time) return UnixTime{};
    PROA_TRY(const std::uint64_t stored, read_number(INT64_MAX));
    const UnixTime moved{static_cast<std::int64_t>(stored) - state_.milliseconds_back};
    return stored == 0 ? UnixTime{} : std::max(moved, kFirstDeadline);
  }

  Result<void> read_key(Type type) {
    PROA_TRY(const LogIndex modified, read_index());
    PROA_TRY(const UnixTime deadline, read_deadline());
    PROA_TRY(const std::uint64_t name_bytes, read_number(kKeyBytesMax));
    PROA_TRY(name_, from_.raw(name_bytes));
    if (type != Type::string && modified == LogIndex{})
      return fail(damaged_snapshot("a collection of the snapshot has no index"));
    PROA_TRY(Shared<Record> record, read_value(type, deadline));
    record->set_modified(modified);
    record->usage().set(state_.databases.now(), Usage::kFirstFrequency);
    if (table().load(std::move(record))) return {};
    return fail(damaged_snapshot("the snapshot holds a key twice"));
  }

  Result<Shared<Record>> read_value(Type type, UnixTime deadline) {
    switch (type) {
      case Type::list:
        return read_collection<List>(deadline);
      case Type::set:
        return read_collection<Set>(deadline);
      case Type::sorted_set:
        return read_collection<SortedSet>(deadline);
      case Type::hash:
        return read_collection<Hash>(deadline);
      case Type::stream:
        return read_collection<Stream>(deadline);
      case Type::string:
        break;
    }
    const std::size_t bytes_max = state_.databases.has_batches ? kStringBytesMax : kValueBytesMax;
    PROA_TRY(const std::uint64_t bytes, read_number(bytes_max));
    if (bytes > Record::kShortTextBytesMax) {
      PROA_TRY(from_.expect_room(bytes));
      PROA_TRY(std::string text, from_.take(bytes));
      return Record::make(name_, Value{SharedBytes::take(std::move(text))}, deadline);
    }
    PROA_TRY(const std::string_view text, from_.raw(bytes));
    return Record::make(name_, text, deadline);
  }

  template <class Collection>
  Result<Shared<Record>> read_collection(UnixTime deadline) {
    PROA_TRY(Collection collection, Collection::load(from_));
    if (collection.empty()) return fail(damaged_snapshot("a collection of the snapshot is empty"));
    if (const std::int64_t back = state_.milliseconds_back; back > 0) {
      if constexpr (Collection::kType == Type::hash) collection.move_deadlines_back(back);
      if constexpr (Collection::kType == Type::stream) collection.move_times_back(back);
    }
    return Record::make(name_, Value{std::move(collection)}, deadline);
  }

  SnapshotBlockReader& from_;
  LogIndex changed_at_;
  StoredState& state_;
  std::size_t database_ = 0;
  std::string name_ = {};
};

StoredState state_without_keys(const SnapshotHeader& header, const ReadingOptions& options) {
  StoredState state;
  Databases& all = state.databases;
  all.has_batches = header.version >= kVersionWithTypes;
  if (!header.log_time) return state;
  all.log_time = std::min(*header.log_time, std::max(options.time_max, kFirstDeadline));
  state.milliseconds_back = header.log_time->milliseconds - all.log_time->milliseconds;
  all.to_change(0).remember_deletions(std::max(header.forgotten, options.changed_at));
  if (!all.has_batches || options.changed_at == LogIndex{}) return state;
  for (std::size_t database = 1; database < kDatabases; ++database)
    all.to_change(database).remember_deletions(options.changed_at);
  return state;
}

}  // namespace

Result<void> write_snapshot(const DatabasesImage& image, SnapshotSink& sink) {
  std::uint64_t keys = 0;
  for (const TableImage& table : image.tables)
    keys += table.size;
  const std::uint32_t old_version = image.log_time ? kVersionWithTime : 1;
  ByteWriter header;
  header.raw(view_of(kMagic)).u32(image.has_batches ? kVersionWithTypes : old_version).u64(keys);
  if (image.log_time) {
    header.u64(static_cast<std::uint64_t>(image.log_time->milliseconds));
    header.u64(image.tables.front().deleted.forgotten().value);
  }
  PROA_TRY(sink.write(header.view()));

  SnapshotBlockWriter to{sink, crc32c(header.view()), image.has_batches};
  for (const auto& [name, value] : image.settings->changed) {
    to.bytes().u8(kSettingRecord);
    to.add(name);
    to.add(value);
  }
  for (std::uint8_t kind = 0; kind < kDefinedKinds; ++kind) {
    image.definitions.for_each(Defined{kind}, [&](std::string_view name, std::string_view text) {
      to.bytes().u8(kDefinitionRecord).varint(kind);
      to.add(name);
      to.add(text);
    });
  }
  for (std::size_t database = 0; database < image.tables.size(); ++database) {
    const TableImage& table = image.tables[database];
    if (table.is_blank()) continue;
    if (image.has_batches) {
      to.bytes().u8(kDatabaseRecord).varint(database).varint(table.deleted.forgotten().value);
      to.add_number(table.swapped_at.value);
    }
    write_table(table, image.log_time.has_value(), to);
  }
  return to.finish();
}

Result<StoredState> read_snapshot(ByteSource& source, const ReadingOptions& options) {
  PROA_TRY(const SnapshotHeader header, read_snapshot_header(source));
  StoredState state = state_without_keys(header, options);
  SnapshotBlockReader from{source, header.checksum};
  SnapshotLoader loader{from, options.changed_at, state};
  while (true) {
    PROA_TRY(const bool has_ended, from.at_end());
    if (has_ended) break;
    from.set_room(options.bytes_max - state.databases.bytes());
    Result<void> read = loader.read_record();
    state.fits = !from.has_lacked_room() && state.databases.bytes() <= options.bytes_max;
    if (!state.fits) return state;
    PROA_TRY(std::move(read));
  }
  std::uint64_t keys = 0;
  for (Table& table : state.databases.used()) {
    keys += table.size();
    table.end_load();
  }
  if (keys != header.keys) {
    return fail(damaged_snapshot("the snapshot holds " + std::to_string(keys) +
                                 " keys, its header says " + std::to_string(header.keys)));
  }
  return state;
}

}  // namespace proa::kv
