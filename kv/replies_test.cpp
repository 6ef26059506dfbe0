#include "kv/replies.hpp"

#include <gtest/gtest.h>

#include "kv/batch.hpp"
#include "kv/commands/command_table.hpp"
#include "kv/commands/syntax.hpp"
#include "kv/commands/test_support.hpp"
#include "kv/floating.hpp"

namespace proa::kv {
namespace {

Replies replies_with_a_long_value(const SharedBytes& value) {
  Replies replies{.end = Replies::End::waits};
  ReplyWriter writer{Protocol::resp3, &replies.bytes};
  writer.error("ERR two\r\nlines");
  replies.close(7);
  const std::size_t mark = writer.mark();
  writer.bulk(value);
  writer.number(1.5);
  writer.before(mark, &ReplyWriter::map, 1);
  replies.close();
  return replies;
}

TEST(RepliesOfABatch, ShareLongValuesAndReachAnotherServer) {
  const std::string value(ReplyBytes::kSharedBytesMin, 'v');
  const Replies replies = replies_with_a_long_value(SharedBytes::copy_of(value));
  EXPECT_EQ(replies.bytes.inserted.size(), 1U);
  const SharedBytes encoded = encode(replies);
  const Replies decoded = decode_replies(encoded).value();
  EXPECT_EQ(shown(decoded.bytes.joined()), "-ERR two  lines {'" + value + "' 1.5d}");
  EXPECT_TRUE(decoded.is_error(0) && !decoded.is_error(1));
  EXPECT_EQ(decoded.all.front().microseconds, 7U);
  EXPECT_EQ(decoded.end, Replies::End::waits);
  for (std::size_t size = 0; size < 60; ++size)
    EXPECT_FALSE(decode_replies(encoded.slice(0, size)).has_value()) << size;
}

TEST(ABatch, TellsANewerVersionFromDamage) {
  BatchWriter writer;
  writer.add({.database = 15}, std::vector<std::string_view>{"GeT", "k"});
  const std::string bytes{text_of(writer.take())};
  Batch batch;
  ASSERT_TRUE(batch.decode(view_of(bytes)).has_value());
  EXPECT_EQ(batch.steps.at(0).command->name, "get");
  EXPECT_EQ(batch.steps.at(0).context.database, 15);
  const auto error_with = [&](std::size_t at, char byte) {
    std::string changed = bytes;
    changed.at(at) = byte;
    return batch.decode(view_of(changed)).error().code;
  };
  EXPECT_EQ(error_with(0, kBatchVersion + 1), Errc::unsupported_protocol);
  EXPECT_EQ(error_with(1, kLevel + 1), Errc::unsupported_protocol);
  EXPECT_EQ(error_with(5, 3), Errc::corrupt);    // arguments
  EXPECT_EQ(error_with(7, 'x'), Errc::corrupt);  // the name
}

TEST(Scores, HaveTheTextOfRedis) {
  const Words pairs = words_of(
      "1e17 100000000000000000 9e18 9e+18 12345678901234567890 12345678901234567000 1e-6 0.000001 "
      "1e-7 1e-7 1.2345e-5 1.2345e-5 123456789.123 123456789.123 0x10 16 +Infinity inf -.5 -0.5 "
      "4.9e-324 5e-324 -0 -0");
  for (std::size_t at = 0; at < pairs.size(); at += 2)
    EXPECT_EQ(parse_double(pairs[at]).transform(text_of_double), pairs[at + 1]);
  for (const std::string& text : words_of("\"\" nan 1e400 1e-400 1e --1 +-1 0x 0xinf 0XINF 1,5"))
    EXPECT_EQ(parse_double(text), std::nullopt) << text;
}

TEST(RowsOfCommands, AreComplete) {
  for (const Command* const row : store_commands().rows()) {
    if (row->has(kInternal)) continue;
    EXPECT_TRUE(row->summary.ends_with('.')) << row->name;
    EXPECT_FALSE(row->since.empty()) << row->name;
    if (row->run != nullptr && std::abs(row->arity) > 2) {
      EXPECT_FALSE(usage_of(row->syntax).empty()) << row->name;
    }
  }
}

}  // namespace
}  // namespace proa::kv
