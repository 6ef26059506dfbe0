#include "kv/rdb/file_writer.hpp"

#include <algorithm>
#include <format>
#include <optional>
#include <span>
#include <string>

#include "kv/rdb/checksum.hpp"
#include "kv/rdb/values.hpp"

namespace proa::kv::rdb {
namespace {

void begin_record(Writer& into, Opcode opcode) { into.little(std::to_underlying(opcode), 1); }

}  // namespace

class FileWriter::Piece final : public Sink {
 public:
  void add(ByteView more) override { bytes.append(text_of(more)); }

  std::string bytes = {};
};

FileWriter::FileWriter(std::unique_ptr<const DatabasesImage> image, Contents contents)
    : image_(std::move(image)),
      now_(image_->log_time.value_or(UnixTime{})),
      databases_(contents == Contents::all ? image_->tables.size() : 0) {
  for (const TableImage& table : std::span{image_->tables}.first(databases_))
    keys_ += table.size;
}

SharedBytes FileWriter::next_piece(std::size_t bytes_min) {
  if (has_ended_) return {};
  Piece piece;
  Writer into{piece};
  if (!std::exchange(has_begun_, true)) write_head(into);
  while (database_ < databases_ && piece.bytes.size() < bytes_min)
    write_keys(piece, bytes_min);
  has_ended_ = database_ == databases_;
  if (has_ended_) begin_record(into, Opcode::end);
  checksum_ = checksum_of(view_of(piece.bytes), checksum_);
  if (has_ended_) into.little(checksum_, sizeof(checksum_));
  return SharedBytes::take(std::move(piece.bytes));
}

std::uint16_t FileWriter::oldest_version() const {
  std::uint16_t version = image_->definitions.of(Defined::library)->empty() ? kRedis5 : kRedis70;
  for (const TableImage& table : std::span{image_->tables}.first(databases_)) {
    table.shards.visit_from(0, [&](std::uint32_t, const Record& record) {
      if (record.type() != Type::string && !record.has_expired(now_))
        version = std::max(version, version_of(encoding_for(record.value(), now_)));
      return true;
    });
  }
  return version;
}

void FileWriter::write_head(Writer& into) const {
  into.raw(view_of(std::format("REDIS{:04}", oldest_version())));
  image_->definitions.for_each(Defined::library, [&](std::string_view, std::string_view code) {
    begin_record(into, Opcode::library);
    into.string(code);
  });
}

/// Of the present database.
void FileWriter::write_keys(Piece& piece, std::size_t bytes_min) {
  Writer into{piece};
  const TableImage& table = image_->tables[database_];
  if (position_ == 0 && table.size > 0) {
    begin_record(into, Opcode::database);
    into.length(database_);
    begin_record(into, Opcode::database_sizes);
    into.length(table.size);
    into.length(0);  // of keys with deadlines; both numbers only reserve memory
  }
  std::optional<std::uint32_t> last_hash;
  const auto write = [&](std::uint32_t hash, const Record& record) {
    // Keys with the same hash have the same position, so a piece has all of them.
    if (last_hash && hash != *last_hash && piece.bytes.size() >= bytes_min) {
      position_ = Shards::position_of(hash);
      return false;
    }
    last_hash = hash;
    ++keys_passed_;
    if (!record.has_expired(now_)) write_key(into, record);
    return true;
  };
  if (!table.shards.visit_from(position_, write)) return;
  ++database_;
  position_ = 0;
}

void FileWriter::write_key(Writer& into, const Record& record) const {
  if (record.deadline() != UnixTime{}) {
    begin_record(into, Opcode::deadline);
    into.little(static_cast<std::uint64_t>(record.deadline().milliseconds), 8);
  }
  const Value value = record.value();
  into.little(std::to_underlying(encoding_for(value, now_)), 1);
  into.string(record.name());
  write_value(into, value, now_);
}

}  // namespace proa::kv::rdb
