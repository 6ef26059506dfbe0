#include <any>
#include <array>
#include <boost/crc.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "kv/commands/test_support.hpp"
#include "kv/level1/translation.hpp"
#include "kv/rdb/dump.hpp"
#include "kv/test_snapshots.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_writer.hpp"
#include "server/replica/forwarded_messages.hpp"

// What the key-value server reads from its log and snapshots, from other servers, and in RESTORE.
// The first byte selects the decoder. What is accepted is also used, and must not end the server.

namespace proa::kv {
namespace {

using DumpCrc = boost::crc_optimal<64, 0xAD93D23594C935A9, 0, 0, true, true>;

struct LastResponse final : Responses {
  std::any response = {};
  bool wanted(std::size_t) const override { return true; }
  void set(std::size_t, std::any given) override { response = std::move(given); }
};

std::any apply_entry(Store& store, LogIndex index, ByteView bytes) {
  const Committed entry{.index = index, .command = bytes};
  LastResponse last;
  store.apply({&entry, 1}, last);
  return last.response;
}

/// Of any version.
void test_entry(const SharedBytes& input) {
  Store store;
  apply_entry(store, LogIndex{1}, view_of(std::string_view{"\1\0\0\1a\00212", 8}));  // SET a 12
  const std::any response = apply_entry(store, LogIndex{2}, input);
  if (const auto* const old = std::any_cast<level1::Reply>(&response))
    PROA_ASSERT(level1::decode_reply(level1::encode_reply(*old)).value() == *old);
  const auto* const replies = std::any_cast<Result<Replies>>(&response);
  if (replies != nullptr && replies->has_value())
    PROA_ASSERT(decode_replies(encode(**replies)).value().all.size() == (*replies)->all.size());
}

void test_read(const SharedBytes& input) {
  Store store;
  store.read([&](Store::Reader& reader) {
    const std::array batches = {input.view()};
    reader.prefetch(batches);
    reader.touch(input, {});
    const bool is_answered = reader.answer(input, {}, 1024).has_value();
    PROA_ASSERT(is_answered == level1::Translation::of(input).has_value());
  });
}

void test_replies(const SharedBytes& input) {
  if (const auto replies = decode_replies(input)) {
    std::size_t bytes = 0;
    for (std::size_t reply = 0; reply < replies->all.size(); ++reply)
      bytes += replies->text_of(reply).size();
    PROA_ASSERT(bytes <= replies->bytes.joined().size());
  }
  const auto old = level1::decode_reply(input);
  if (!old) return;
  BatchWriter batch;
  batch.add({}, std::to_array<std::string_view>({"GET", "a"}));
  batch.add({}, std::to_array<std::string_view>({"WATCH", "a", "b"}));
  const Replies replies = level1::Translation::of(batch.take()).value().replies(*old);
  PROA_ASSERT(replies.all.size() == (replies.end == Replies::End::done ? 2U : 0U));
}

void test_forwarded(const SharedBytes& input) {
  if (const auto read = server::decode_forwarded_read(input)) {
    for (const auto& batch : read->batches)
      test_read(batch.bytes);
  }
  if (const auto answer = server::decode_forwarded_answer(input)) {
    for (const SharedBytes& replies : answer->replies)
      test_replies(replies);
  }
}

/// Adds a version and the checksum, which the fuzzer would not find.
void test_dump(const SharedBytes& input) {
  std::string dump = std::string{text_of(input)} + '\12' + '\0';
  DumpCrc crc;
  crc.process_bytes(dump.data(), dump.size());
  for (unsigned shift = 0; shift < 64; shift += 8)
    dump += static_cast<char>(crc.checksum() >> shift);
  const auto value = value_of_dump(dump);
  if (!value) return;
  PROA_ASSERT(value_of_dump(text_of(dump_of(*value, {}))).value().index() == value->index());
  TestStore store;
  store({"RESTORE", "a", "0", dump});
  store.reload();
}

/// A snapshot of one block with correct checksums. `header` decides version and number of keys.
std::string snapshot_with(std::uint8_t header, ByteView records) {
  const std::uint32_t version = 1 + header % 3U;
  ByteWriter bytes;
  bytes.raw(view_of("proa kv\n")).u32(version).u64(header / 3U % 4);
  if (version > 1) bytes.u64(64).u64(0);  // the time: some deadlines of one byte have passed
  const std::uint32_t checksum = crc32c(records, crc32c(bytes.view()));
  bytes.u32(static_cast<std::uint32_t>(records.size())).u32(checksum).raw(records);
  bytes.u32(0).u32(checksum);
  return std::string{text_of(bytes.view())};
}

bool restore(Store& store, const std::string& snapshot) {
  StringSource source{snapshot};
  return store.restore(source).has_value();
}

void test_snapshot(const SharedBytes& input) {
  if (input.empty()) return;
  const auto header = static_cast<std::uint8_t>(input.view().front());
  Store store;
  if (!restore(store, snapshot_with(header, input.view().subspan(1)))) return;
  Store copy;
  PROA_ASSERT(restore(copy, snapshot_of(store)));
  for (Store* const one : {&store, &copy})
    apply_entry(*one, LogIndex{std::uint64_t{1} << 40}, BatchWriter{}.take());
  PROA_ASSERT(copy.digest()().value() == store.digest()().value());
  PROA_ASSERT(snapshot_of(copy) == snapshot_of(store));
}

}  // namespace
}  // namespace proa::kv

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace proa::kv;
  constexpr std::array kTests = {&test_entry,     &test_read, &test_replies,
                                 &test_forwarded, &test_dump, &test_snapshot};
  if (size == 0) return 0;
  const proa::ByteView input = std::as_bytes(std::span{data + 1, size - 1});
  kTests[data[0] % kTests.size()](proa::SharedBytes::copy_of(input));
  return 0;
}
