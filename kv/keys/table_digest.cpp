#include "kv/keys/table_digest.hpp"

#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

std::uint64_t hash_of_record(const Record& record) {
  const ByteView key = view_of(record.key().text);
  std::uint64_t hash = proa::crc64(big_endian(std::uint64_t{key.size()}));
  hash = proa::crc64(big_endian(static_cast<std::uint64_t>(record.deadline.milliseconds)), hash);
  // A CRC is linear: without the mixing, two keys could swap their values unnoticed.
  return Random{proa::crc64(record.item.value, proa::crc64(key, hash))}.next();
}

}  // namespace

/// A sum, so that the order of the keys in the table does not matter.
std::uint64_t digest_of(const TableImage& image, UnixTime log_time) {
  std::uint64_t sum = Random{static_cast<std::uint64_t>(log_time.milliseconds)}.next();
  for (const auto& shard : image.shards()) {
    for (const Shard::Slot& slot : shard->slots) {
      slot.bucket->prefetch_records();
      for (const Record::Owner& record : slot.bucket->records()) {
        if (record->deadline == UnixTime{} || log_time < record->deadline)
          sum += hash_of_record(*record);
      }
    }
  }
  return sum;
}

}  // namespace proa::kv
