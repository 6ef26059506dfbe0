#include <gtest/gtest.h>

#include <string>

#include "server/redis/reply_parser.hpp"

namespace proa::resp {
namespace {

ClientReply read_back(const std::string& text) {
  const auto parsed = parse_reply(text);
  PROA_ASSERT(parsed.has_value());
  PROA_ASSERT(parsed->has_value());
  PROA_ASSERT((*parsed)->bytes == text.size());
  return (*parsed)->reply;
}

TEST(ReplyParser, ParsesEveryTypeOfReply) {
  EXPECT_EQ(read_back("+OK\r\n"), (ClientReply{.type = ReplyType::simple, .text = "OK"}));
  EXPECT_EQ(read_back("$-1\r\n"), ClientReply{});
  EXPECT_EQ(read_back("_\r\n"), ClientReply{});
  EXPECT_EQ(
      read_back("*2\r\n:1\r\n%1\r\n$1\r\nk\r\n-ERR x\r\n"),
      (ClientReply{.type = ReplyType::array,
                   .elements = {{.type = ReplyType::integer, .text = "1"},
                                {.type = ReplyType::map,
                                 .elements = {{.type = ReplyType::bulk, .text = "k"},
                                              {.type = ReplyType::error, .text = "ERR x"}}}}}));
}

TEST(ReplyParser, WaitsForTheRestAndRefusesInvalidReplies) {
  const std::string text = "*2\r\n$3\r\nabc\r\n:1\r\n";
  for (std::size_t size = 0; size < text.size(); ++size) {
    const auto parsed = parse_reply(std::string_view{text}.substr(0, size));
    ASSERT_TRUE(parsed) << size;
    EXPECT_FALSE(*parsed) << size;
  }
  for (const char* wrong : {"?\r\n", "$x\r\n", "$1\r\nabc\r\n", "*-2\r\n", "\r\n"})
    EXPECT_FALSE(parse_reply(wrong)) << wrong;
  std::string deep;
  for (int i = 0; i < 20; ++i)
    deep += "*1\r\n";
  EXPECT_FALSE(parse_reply(deep));
}

}  // namespace
}  // namespace proa::resp
