#include "server/replica/reply_codec.hpp"

#include <gtest/gtest.h>

#include <any>
#include <string>

#include "kv/replies.hpp"

namespace proa::server {
namespace {

Result<kv::Replies> through_codec(Result<kv::Replies> replies) {
  ReplyCodec codec{nullptr};
  const SharedBytes bytes = codec.encode({.response = std::move(replies)});
  return std::any_cast<Result<kv::Replies>>(codec.decode(bytes).value().response);
}

TEST(ReplyCodec, PassesAnErrorOfTheStoreOn) {
  const auto replies = through_codec(fail(Errc::corrupt, "damaged"));
  ASSERT_FALSE(replies);
  EXPECT_EQ(replies.error().detail, "damaged");
}

TEST(ReplyCodec, ReplacesOnlyTheLargestRepliesThatDoNotFit) {
  const SharedBytes large = SharedBytes::take(std::string(std::size_t{66} << 20, 'x'));
  const SharedBytes small = large.slice(0, kv::ReplyBytes::kSharedBytesMin);
  kv::Replies replies;
  for (const SharedBytes& value : {small, large, small}) {
    kv::ReplyWriter{kv::Protocol::resp2, &replies.bytes}.bulk(value);
    replies.close();
  }
  const std::string bulk = "$16384\r\n" + std::string{text_of(small)} + "\r\n";
  const kv::Replies passed = through_codec(replies).value();
  ASSERT_EQ(passed.all.size(), 3U);
  EXPECT_TRUE(passed.text_of(1).starts_with("-ERR executed, but the reply of 69206029 bytes"));
  EXPECT_EQ(passed.bytes.joined(), bulk + std::string{passed.text_of(1)} + bulk);
}

TEST(ReplyCodec, RefusesAnEntryThatTheStoreCannotDecode) {
  for (const char* const entry : {"", "\x02\x7f", "\x03\x09", "\x04"})
    EXPECT_EQ(ReplyCodec{nullptr}.admit(bytes_of(entry)).error().code, Errc::unsupported_by_leader);
}

}  // namespace
}  // namespace proa::server
