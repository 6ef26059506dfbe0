#include "server/replica/forwarded_messages.hpp"

#include <gtest/gtest.h>

#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

SharedBytes encoded(const std::vector<Read>& batch) {
  return encode_forwarded_read(LogIndex{9}, batch, ServerId{"n2"}, Term{4});
}

TEST(ForwardedMessages, DecodeAsEncoded) {
  std::vector<Read> batch;
  batch.push_back({.query = {.kind = kv::QueryKind::values,
                             .keys = {SharedBytes::copy_of("a"), SharedBytes::copy_of("")}}});
  batch.push_back({.query = {.kind = kv::QueryKind::key_count}});
  batch.push_back(
      {.query = {.kind = kv::QueryKind::milliseconds_left, .keys = {SharedBytes::copy_of("a")}}});
  const auto read = decode_forwarded_read(encoded(batch));
  ASSERT_TRUE(read);
  EXPECT_EQ(read->applied, LogIndex{9});
  EXPECT_EQ(read->follower, ServerId{"n2"});
  EXPECT_EQ(read->term, Term{4});
  ASSERT_EQ(read->queries.size(), 3U);
  EXPECT_EQ(read->queries[0].keys, batch[0].query.keys);
  EXPECT_EQ(read->queries[1].kind, kv::QueryKind::key_count);
  EXPECT_EQ(read->queries[2].kind, kv::QueryKind::milliseconds_left);
  EXPECT_EQ(read->queries[2].keys, batch[2].query.keys);

  for (const ForwardedAnswer& answer :
       {ForwardedAnswer{.index = LogIndex{5}},
        ForwardedAnswer{.index = LogIndex{5}, .now = WallTime{.unix_seconds = 9, .nanoseconds = 7}},
        ForwardedAnswer{.index = LogIndex{5},
                        .replies = std::vector<kv::Reply>{kv::Nil{}, std::int64_t{3}}}}) {
    const auto decoded = decode_forwarded_answer(encode(answer));
    ASSERT_TRUE(decoded);
    EXPECT_EQ(decoded->index, answer.index);
    EXPECT_EQ(decoded->replies, answer.replies);
    EXPECT_EQ(decoded->now, answer.now);
  }
}

// As followers of commit 69f33143 send it.
TEST(ForwardedMessages, MayHaveAQueryAsItsKindAndItsKeys) {
  const auto decoded = [](kv::QueryKind kind, std::uint32_t keys) {
    CallWriter writer;
    writer.u64(9).u32(1).u8(static_cast<std::uint8_t>(kind)).u32(keys);
    for (std::uint32_t key = 0; key < keys; ++key)
      writer.text("key");
    return decode_forwarded_read(writer.text("n2").u64(4).take());
  };
  const auto read = decoded(kv::QueryKind::value, 1);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->queries.at(0).kind, kv::QueryKind::value);
  EXPECT_EQ(read->queries.at(0).keys, std::vector{SharedBytes::copy_of("key")});
  EXPECT_EQ(read->term, Term{4});
  EXPECT_FALSE(decoded(kv::QueryKind::value, 0));
  EXPECT_FALSE(decoded(kv::QueryKind::milliseconds_left, 1));
}

TEST(ForwardedMessages, TruncatedOrInvalidOnesAreRefused) {
  std::vector<Read> batch;
  batch.push_back({.query = {.keys = {SharedBytes::copy_of("key")}}});
  const SharedBytes read = encoded(batch);
  for (std::size_t size = 0; size < read.size(); ++size)
    EXPECT_FALSE(decode_forwarded_read(read.slice(0, size))) << size;
  const SharedBytes answer = encode(ForwardedAnswer{});
  for (std::size_t size = 0; size < answer.size(); ++size)
    EXPECT_FALSE(decode_forwarded_answer(answer.slice(0, size))) << size;

  batch[0].query.keys.clear();  // GET of no key
  EXPECT_FALSE(decode_forwarded_read(encoded(batch)));
  batch[0].query.kind = static_cast<kv::QueryKind>(77);
  EXPECT_FALSE(decode_forwarded_read(encoded(batch)));
}

}  // namespace
}  // namespace proa::server
