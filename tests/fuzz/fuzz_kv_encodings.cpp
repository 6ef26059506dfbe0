#include <array>
#include <boost/crc.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "kv/detail/dump.hpp"
#include "kv/detail/test_support.hpp"
#include "server/redis/reply_writer.hpp"
#include "server/replica/forwarded_messages.hpp"

// What the key-value server reads from its log, from other servers, and in RESTORE. The first byte
// selects the decoder. What is accepted is also used, and must not end the server.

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
    PROA_ASSERT(input.size() < 2 || refusal->text.find("checksum") == std::string::npos);
    return;
  }
  PROA_ASSERT(kv::restored(kv::dump_of(std::get<SharedBytes>(value))) == value);
}

}  // namespace
}  // namespace proa::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace proa::server;
  constexpr std::array kTests = {&test_command, &test_read, &test_answer, &test_dump};
  if (size == 0) return 0;
  const proa::ByteView input = std::as_bytes(std::span{data + 1, size - 1});
  kTests[data[0] % kTests.size()](proa::SharedBytes::copy_of(input));
  return 0;
}
