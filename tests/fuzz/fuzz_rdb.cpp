#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"
#include "kv/imports/test_support.hpp"
#include "kv/rdb/dump.hpp"
#include "kv/rdb/file_reader.hpp"
#include "kv/rdb/test_support.hpp"
#include "kv/test_snapshots.hpp"

// The values that RESTORE reads. The first byte selects a sample, and each further three bytes edit
// it; without a sample the other bytes are the value. A value that is accepted must survive a
// snapshot, and its own dump must be accepted too. With a first byte of 128 or more the input is
// a whole file, or edits one that has all samples. Each of its keys is also stored in parts.

namespace proa::kv {
namespace {

std::string edited(std::string body, std::string_view edits) {
  for (; edits.size() >= 3 && !body.empty(); edits.remove_prefix(3)) {
    const std::size_t at = static_cast<std::uint8_t>(edits[0]) % body.size();
    const std::size_t kind = static_cast<std::uint8_t>(edits[1]) % 8U;
    body.replace(at, kind == 0 ? 0 : 1, kind == 1 ? 0 : 1, edits[2]);
  }
  return body;
}

std::string dump_from(std::uint8_t choice, std::string_view input) {
  const std::size_t index = choice % (rdb::kSamples.size() + 2);
  if (index >= rdb::kSamples.size())
    return rdb::framed(std::string(input), index == rdb::kSamples.size() ? 14 : 80);
  const rdb::Sample& sample = rdb::kSamples[index];
  return rdb::framed(edited(rdb::bytes_of_hex(sample.hex), input), sample.version);
}

void test_dump(const std::string& dump) {
  const auto value = value_of_dump(dump);
  if (!value) {
    PROA_ASSERT(value.error().detail.starts_with("ERR Bad data format"));
    return;
  }
  const SharedBytes written = dump_of(*value, {});
  const auto again = value_of_dump(text_of(written));
  PROA_ASSERT(again && again->index() == value->index());
  PROA_ASSERT(dump_of(*again, {}).size() == written.size());
  TestStore store;
  PROA_ASSERT(store({"RESTORE", "k", "0", dump}) == "OK");
  store.reload();
}

/// Each four bytes edit a sample file. It has no checksum.
std::string file_from(std::uint8_t choice, std::string_view input) {
  const bool is_valkey = choice % 2 == 1;
  if (choice % 4 >= 2) return (is_valkey ? "VALKEY080" : "REDIS0014") + std::string(input);
  std::string file = rdb::sample_file(is_valkey);
  std::fill(file.end() - 8, file.end(), '\0');
  for (; input.size() >= 4; input.remove_prefix(4)) {
    const std::size_t start = static_cast<std::uint8_t>(input[0]) * file.size() / 256;
    file = file.substr(0, start) + edited(file.substr(start), input.substr(1, 3));
  }
  return file;
}

void test_key(const rdb::KeyRecord& key) {
  constexpr std::size_t kPartsMax = 8;
  const std::size_t bytes = dump_of(key.value, {}).size();
  TestImport import{UnixTime{1}};
  PROA_ASSERT(import.store_in_parts("k", key.deadline, key.value, bytes / kPartsMax + 1) > 0);
  import.store.reload();
}

void test_file(const std::string& file) {
  StringSource source{file, 7};
  rdb::FileReader reader{source, {}, file.size()};
  if (!reader.read_header()) return;
  while (true) {
    const auto record = reader.next();
    PROA_ASSERT(reader.offset() <= file.size());
    if (!record) return static_cast<void>(reader.is_intact());
    if (std::holds_alternative<rdb::EndRecord>(*record)) break;
    if (const auto* const key = std::get_if<rdb::KeyRecord>(&*record)) test_key(*key);
  }
  PROA_ASSERT(reader.offset() == file.size());
}

}  // namespace
}  // namespace proa::kv

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view input = proa::text_of(std::as_bytes(std::span{data + 1, size - 1}));
  data[0] >= 128 ? proa::kv::test_file(proa::kv::file_from(data[0], input))
                 : proa::kv::test_dump(proa::kv::dump_from(data[0], input));
  return 0;
}
