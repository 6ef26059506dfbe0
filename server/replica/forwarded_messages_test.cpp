#include "server/replica/forwarded_messages.hpp"

#include <gtest/gtest.h>

#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

ForwardedRead read_with_batches() {
  return {.applied = {9},
          .follower = {"n2"},
          .term = {4},
          .interest = {.collections = true},
          .batches = {{bytes_of("one"), true}, {bytes_of("two"), false}}};
}

TEST(ForwardedMessages, DecodeAsEncoded) {
  const ForwardedRead read = decode_forwarded_read(encode(read_with_batches())).value();
  EXPECT_EQ(encode(read), encode(read_with_batches()));
  EXPECT_TRUE(read.interest.collections);
  EXPECT_TRUE(read.batches.at(0).wants_replies);
  EXPECT_EQ(read.batches.at(1).bytes, bytes_of("two"));

  const ForwardedAnswer sent{.index = {5}, .now = {9, 7}, .replies = {{}, bytes_of("r")}};
  const ForwardedAnswer answer = decode_forwarded_answer(encode(sent)).value();
  EXPECT_EQ(answer.index, sent.index);
  EXPECT_EQ(answer.now, sent.now);
  EXPECT_EQ(answer.replies, sent.replies);
}

TEST(ForwardedMessages, AreThoseOfLevel1WithoutBatchesAndInterest) {
  EXPECT_EQ(encode(ForwardedRead{.applied = {9}, .follower = {"n2"}, .term = {4}}),
            CallWriter{}.u64(9).u32(0).text("n2").u64(4).take());
  EXPECT_EQ(encode(ForwardedAnswer{.index = {5}, .now = {9, 7}}),
            CallWriter{}.u64(5).flag(false).u64(9).u32(7).take());
}

// As servers of commit 69f33143 send them.
TEST(ForwardedMessages, MayHaveQueriesAndTheirReplies) {
  CallWriter call;
  call.u64(9).u32(2).u8(1).u32(2).text("a").text("b").u8(255).text("query").text("n2").u64(4);
  const ForwardedRead read = decode_forwarded_read(call.take()).value();
  EXPECT_EQ(read.follower, ServerId{"n2"});
  EXPECT_EQ(read.term, Term{4});
  EXPECT_TRUE(read.batches.empty());

  const ForwardedAnswer answer =
      decode_forwarded_answer(CallWriter{}.u64(5).flag(true).u32(0).u64(9).u32(7).take()).value();
  EXPECT_EQ(answer.now, (WallTime{9, 7}));
  EXPECT_TRUE(answer.replies.empty());
}

TEST(ForwardedMessages, AreRefusedWhenCutOff) {
  const SharedBytes call = encode(read_with_batches());
  const std::size_t end_of_level_1 = 26;
  for (std::size_t size = 0; size < call.size(); ++size)
    EXPECT_EQ(decode_forwarded_read(call.slice(0, size)).has_value(), size == end_of_level_1);
  EXPECT_FALSE(decode_forwarded_answer(CallWriter{}.u64(5).flag(true).u32(UINT32_MAX).take()));
}

}  // namespace
}  // namespace proa::server
