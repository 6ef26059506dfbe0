#include "kv/keys/table_digest.hpp"

#include <utility>

#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

class PieceHash final : public PieceSink {
 public:
  void add(std::string_view piece) override {
    add_number(piece.size());
    add_bytes(piece);
  }
  void add_number(std::uint64_t number) override { crc_ = proa::crc64(big_endian(number), crc_); }
  void add_bytes(std::string_view bytes) { crc_ = proa::crc64(view_of(bytes), crc_); }
  /// A CRC is linear: without the mixing, two keys could swap their values unnoticed.
  std::uint64_t mixed() const { return Random{crc_}.next(); }

 private:
  std::uint64_t crc_ = 0;
};

std::uint64_t hash_of_record(const Record& record, std::uint64_t database) {
  PieceHash hash;
  // Both are 0 for the keys that level 1 has.
  const std::uint64_t place = database << 8 | std::to_underlying(record.type());
  hash.add_number(place << 32 | record.name().size());
  hash.add_number(static_cast<std::uint64_t>(record.deadline().milliseconds));
  hash.add_bytes(record.name());
  if (record.type() == Type::string) hash.add_bytes(record.text());
  record.visit_collection([&](const auto& collection) { collection.save(hash); });
  return hash.mixed();
}

}  // namespace

/// A sum, so that the order of the keys in the table does not matter.
std::uint64_t digest_of(const DatabasesImage& image) {
  const UnixTime now = image.log_time.value_or(UnixTime{});
  std::uint64_t sum = Random{static_cast<std::uint64_t>(now.milliseconds)}.next();
  for (const auto& [name, value] : image.settings->changed) {
    PieceHash hash;
    hash.add_number(UINT64_MAX);  // no key begins so
    hash.add(name);
    hash.add(value);
    sum += hash.mixed();
  }
  for (std::uint8_t kind = 0; kind < kDefinedKinds; ++kind) {
    image.definitions.for_each(Defined{kind}, [&](std::string_view name, std::string_view text) {
      PieceHash hash;
      hash.add_number(UINT64_MAX - 1 - kind);
      hash.add(name);
      hash.add(text);
      sum += hash.mixed();
    });
  }
  for (std::size_t database = 0; database < image.tables.size(); ++database) {
    image.tables[database].shards.visit_from(0, [&](std::uint32_t, const Record& record) {
      if (!record.has_expired(now)) sum += hash_of_record(record, database);
      return true;
    });
  }
  return sum;
}

}  // namespace proa::kv
