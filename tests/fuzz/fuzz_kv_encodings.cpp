#include <array>
#include <boost/crc.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "kv/rdb/dump.hpp"
#include "kv/level1/test_support.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_writer.hpp"
#include "server/redis/reply_writer.hpp"
#include "server/replica/forwarded_messages.hpp"

// What the key-value server reads from its log and snapshots, from other servers, and in RESTORE.
// The first byte selects the decoder. What is accepted is also used, and must not end the server.

namespace proa::server {
namespace {

using DumpCrc = boost::crc_optimal<64, 0xAD93D23594C935A9, 0, 0, true, true>;

void fill(kv::Store& store) {
  kv::apply(store, kv::SetCommand{.key = view_of("a"), .value = view_of("12")});
}

void send(const kv::Reply& reply) {
  std::string sent;
  resp::ReplyWriter{resp::Protocol::resp3, sent}.reply(reply);
  PROA_ASSERT(kv::decode_reply(kv::encode_reply(reply)).value() == reply);
}

void test_command(const SharedBytes& input) {
  kv::Store store;
  fill(store);
  const Committed entry{.index = LogIndex{2}, .term = Term{1}, .command = input};
  kv::AllWanted responses{1};
  store.apply({&entry, 1}, responses);
  send(std::any_cast<kv::Reply>(responses.responses.front()));
}

void test_read(const SharedBytes& input) {
  const auto read = decode_forwarded_read(input);
  if (!read) return;
  kv::Store store;
  fill(store);
  for (const kv::Query& query : read->queries)
    send(store.answer(query));
}

void test_answer(const SharedBytes& input) {
  const auto answer = decode_forwarded_answer(input);
  if (!answer || !answer->replies) return;
  for (const kv::Reply& reply : *answer->replies)
    send(reply);
}

/// Adds the checksum, which the fuzzer would not find.
void test_dump(const SharedBytes& input) {
  DumpCrc crc;
  crc.process_bytes(input.data(), input.size());
  std::string dump{text_of(input)};
  for (unsigned shift = 0; shift < 64; shift += 8)
    dump += static_cast<char>(crc.checksum() >> shift);
  const auto value = kv::restored(view_of(dump));
  if (const auto* const refusal = std::get_if<kv::Refusal>(&value)) {
    PROA_ASSERT(input.size() < 2 || !refusal->text.contains("checksum"));
    return;
  }
  PROA_ASSERT(kv::restored(kv::dump_of(std::get<SharedBytes>(value))) == value);
}

/// A snapshot of one block with correct checksums. `header` decides version and number of keys.
std::string snapshot_with(std::uint8_t header, ByteView records) {
  const bool is_version_2 = header % 2 == 0;
  ByteWriter bytes;
  bytes.raw(view_of("proa kv\n"));
  bytes.u32(is_version_2 ? 2 : 1);
  bytes.u64(header / 2 % 4);
  if (is_version_2) {
    bytes.u64(64);  // the time: some deadlines of one byte have passed
    bytes.u64(0);
  }
  const std::uint32_t checksum = crc32c(records, crc32c(bytes.view()));
  bytes.u32(static_cast<std::uint32_t>(records.size()));
  bytes.u32(checksum);
  bytes.raw(records);
  bytes.u32(0);
  bytes.u32(checksum);
  return std::string{text_of(bytes.view())};
}

bool restore(kv::Store& store, const std::string& snapshot) {
  kv::StringSource source{snapshot};
  return store.restore(source).has_value();
}

void test_snapshot(const SharedBytes& input) {
  if (input.empty()) return;
  const auto header = static_cast<std::uint8_t>(input.view().front());
  kv::Store store;
  if (!restore(store, snapshot_with(header, input.view().subspan(1)))) return;
  kv::Store copy;
  PROA_ASSERT(restore(copy, kv::snapshot_of(store)));
  PROA_ASSERT(copy.bytes() == store.bytes());
  PROA_ASSERT(copy.expiring_key_count() == store.expiring_key_count());
  for (kv::Store* const one : {&store, &copy}) {
    send(kv::ask(*one, kv::QueryKind::matching));
    send(kv::apply(*one, kv::ExpireCommand{}));
  }
  PROA_ASSERT(kv::snapshot_of(copy) == kv::snapshot_of(store));
}

}  // namespace
}  // namespace proa::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace proa::server;
  constexpr std::array kTests = {&test_command, &test_read, &test_answer, &test_dump,
                                 &test_snapshot};
  if (size == 0) return 0;
  const proa::ByteView input = std::as_bytes(std::span{data + 1, size - 1});
  kTests[data[0] % kTests.size()](proa::SharedBytes::copy_of(input));
  return 0;
}
