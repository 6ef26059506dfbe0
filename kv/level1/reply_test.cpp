#include "kv/level1/reply.hpp"

#include <gtest/gtest.h>

#include "kv/level1/command.hpp"
#include "kv/rdb/dump.hpp"

namespace proa::kv::level1 {
namespace {

TEST(ReplyEncoding, DecodesToTheSameValue) {
  for (const Reply& reply :
       {Reply{Ok{}}, Reply{Nil{}}, Reply{std::int64_t{-7}}, Reply{SharedBytes::copy_of("value")},
        Reply{SharedBytes::copy_of("")}, Reply{Refusal{"ERR no"}},
        Reply{Values{SharedBytes::copy_of("a"), std::nullopt, SharedBytes::copy_of("")}},
        Reply{Values{}},
        Reply{Parts{.all = {MapHead{1}, Word{"matches"}, ArrayHead{2}, std::int64_t{-1},
                            SharedBytes::copy_of("v")}}},
        Reply{Replies{.all = {Parts{.all = {Word{"string"}}}, Nil{}}}},
        Reply{Replies{.all = {Ok{}, std::int64_t{4}, Values{std::nullopt}}}}}) {
    const auto decoded = decode_reply(encode_reply(reply));
    ASSERT_TRUE(decoded) << reply.index();
    EXPECT_EQ(*decoded, reply) << reply.index();
    EXPECT_GE(encoded_bytes(reply), encode_reply(reply).size()) << reply.index();
  }
}

TEST(ReplyEncoding, RefusesMalformedReplies) {
  for (const std::string_view bytes :
       {std::string_view{""}, std::string_view{"\x09"}, std::string_view{"\4"},
        std::string_view{"\3\2v"}, std::string_view{"\2\1"}, std::string_view{"\4\1\2"},
        std::string_view{"\0x", 2}, std::string_view{"\7\1\0\2", 4}, std::string_view{"\7\0", 2},
        std::string_view{"\7\2\0\0\0\0", 6}, std::string_view{"\7\1\5", 3}}) {
    EXPECT_FALSE(decode_reply(SharedBytes::copy_of(bytes)));
  }
}

TEST(ReplyEncoding, DecodesTheDumpOfTheLargestValue) {
  const Reply dump = dump_of(SharedBytes::take(std::string(kValueBytesMax, 'x')), {});
  const auto decoded = decode_reply(encode_reply(dump));
  ASSERT_TRUE(decoded) << decoded.error().detail;
  EXPECT_TRUE(*decoded == dump);
}

}  // namespace
}  // namespace proa::kv::level1
