#include "server/redis/request_parser.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <string>

#include "server/redis/reply_parser.hpp"

namespace proa::resp {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Words = std::vector<std::string>;

Words words_of(const Request& request) {
  Words words;
  for (const std::string_view argument : request.arguments)
    words.emplace_back(argument);
  return words;
}

std::string error_of(std::string_view text, RequestLimits limits = {}) {
  const auto request = RequestParser{limits}.next(view_of(text));
  return request ? "none" : request.error().detail;
}

/// Parses a text that arrives in pieces of `step` bytes. Its bytes move in memory at each call.
std::vector<Words> all_requests(const std::string& text, std::size_t step) {
  std::vector<Words> requests;
  RequestParser parser;
  std::size_t taken = 0;
  for (std::size_t end = 0; end <= text.size();) {
    const std::string unread = text.substr(taken, end - taken);
    const auto request = parser.next(view_of(unread));
    PROA_ASSERT(request.has_value());
    if (request->has_value()) {
      taken += (*request)->bytes;
      requests.push_back(words_of(**request));
    } else {
      if (end == text.size()) break;
      end = std::min(end + step, text.size());
    }
  }
  return requests;
}

/// The refusal or the first word of each request. The parser never sees more than it must keep.
std::vector<std::string> refusals(const std::string& text, std::size_t step, RequestLimits limits) {
  std::vector<std::string> found;
  RequestParser parser{limits};
  std::size_t taken = 0;
  for (std::size_t end = step; taken < text.size();) {
    const std::string unread = text.substr(taken, end - taken);
    const auto request = parser.next(view_of(unread));
    PROA_ASSERT(request.has_value());
    if (!request->has_value()) {
      EXPECT_LE(end - taken, limits.request_bytes + limits.argument_bytes + step);
      end = std::min(end + step, text.size());
      continue;
    }
    taken += (*request)->bytes;
    if (!(*request)->refusal.empty()) found.push_back((*request)->refusal);
    if (!(*request)->arguments.empty()) found.push_back(words_of(**request).front());
  }
  return found;
}

TEST(RequestParser, ParsesArraysOfBulkStringsInPiecesOfAnySize) {
  const std::string text =
      "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*1\r\n$4\r\nPING\r\n*0\r\n*-1\r\n*1\r\n$0\r\n\r\n";
  for (std::size_t step = 1; step <= text.size(); ++step) {
    EXPECT_THAT(all_requests(text, step),
                ElementsAre(Words{"GET", "k"}, Words{"PING"}, Words{}, Words{}, Words{""}))
        << step;
  }
}

TEST(RequestParser, ParsesInlineCommandsWithQuotes) {
  const std::string text = "PING\r\n  SET  'a b'\t\"\\x41\\n\\\"\" \n\r\nGET 'it\\'s'\n";
  EXPECT_THAT(all_requests(text, 3), ElementsAre(Words{"PING"}, Words{"SET", "a b", "A\n\""},
                                                 Words{}, Words{"GET", "it's"}));
}

TEST(RequestParser, RefusesMalformedBytesWithTheErrorsOfRedis) {
  EXPECT_EQ(error_of("*x\r\n"), "Protocol error: invalid multibulk length");
  EXPECT_EQ(error_of("*1048577\r\n"), "Protocol error: invalid multibulk length");
  EXPECT_EQ(error_of("*1\r\n:5\r\n"), "Protocol error: expected '$', got ':'");
  EXPECT_EQ(error_of("*1\r\n$-1\r\n"), "Protocol error: invalid bulk length");
  EXPECT_EQ(error_of("*1\r\n$ 1\r\n"), "Protocol error: invalid bulk length");
  EXPECT_EQ(error_of("*1\r\n$536870913\r\n"), "Protocol error: invalid bulk length");
  EXPECT_EQ(error_of("GET \"unfinished\r\n"), "Protocol error: unbalanced quotes in request");
  EXPECT_EQ(error_of("GET \"a\"b\r\n"), "Protocol error: unbalanced quotes in request");
  EXPECT_EQ(error_of("*1\r\n$1\r\nabc\r\n"), "Protocol error: a bulk string without its end");
}

TEST(RequestParser, HasALimitForEveryLength) {
  const RequestLimits limits{.arguments = 2,
                             .argument_bytes = 10,
                             .request_bytes = 30,
                             .line_bytes = 20,
                             .skipped_bytes = 50};
  EXPECT_THAT(error_of("*3\r\n", limits), HasSubstr("multibulk"));
  EXPECT_THAT(error_of("*1\r\n$51\r\n", limits), HasSubstr("bulk length"));
  EXPECT_THAT(error_of("*2\r\n$11\r\n0123456789a\r\n$40\r\n", limits), HasSubstr("bulk length"));
  EXPECT_THAT(error_of(std::string(20, 'x'), limits), HasSubstr("too big inline request"));
  EXPECT_THAT(error_of("*" + std::string(20, '1'), limits), HasSubstr("mbulk count"));
  EXPECT_THAT(error_of("*1\r\n$" + std::string(20, '1'), limits), HasSubstr("bulk count"));
  EXPECT_EQ(error_of(std::string(19, 'x'), limits), "none");
}

// The parser drops the bytes as they arrive, so the request needs no memory.
TEST(RequestParser, SkipsARequestThatIsTooLarge) {
  const RequestLimits limits{.argument_bytes = 10, .request_bytes = 30, .skipped_bytes = 100};
  const std::string large_value =
      "*3\r\n$1\r\nk\r\n$30\r\n******************************\r\n$0\r\n\r\n";
  const std::string large_request =
      "*4\r\n$8\r\n01234567\r\n$8\r\n01234567\r\n$8\r\n01234567\r\n$2\r\nab\r\n";
  std::string requests = large_value;
  requests += "PING\r\n";
  requests += large_request;
  requests += "PING\r\n";
  for (std::size_t step = 1; step <= 80; ++step) {
    EXPECT_THAT(refusals(requests, step, limits),
                ElementsAre(HasSubstr("it has 30 bytes, allowed are 10"), "PING",
                            HasSubstr("longer than 30 bytes"), "PING"))
        << step;
  }
}

TEST(RequestParser, ParsesEveryRequestThatEncodeRequestMakes) {
  EXPECT_TRUE(rc::check([](const std::vector<std::string>& words, std::uint8_t step) {
    RC_PRE(!words.empty());
    const std::string once = encode_request({words.begin(), words.end()});
    RC_ASSERT(all_requests(once + once, step + std::size_t{1}) == (std::vector{words, words}));
  }));
}

}  // namespace
}  // namespace proa::resp
