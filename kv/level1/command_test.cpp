#include "kv/level1/command.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <string>

#include "proa/base/detail/byte_writer.hpp"
#include "proa/base/detail/hex.hpp"

namespace proa::kv {
namespace {

using testing::HasSubstr;

// Existing logs hold these bytes. A change needs a new version of the encoding.
TEST(CommandEncoding, IsTheseBytes) {
  const ByteView k = view_of("k");
  const ByteView v = view_of("vv");
  EXPECT_EQ(to_hex(encode_command(SetCommand{.key = k, .value = v})), "010000016b027676");
  EXPECT_EQ(to_hex(encode_command(SetCommand{
                .key = k, .value = v, .when = SetWhen::present, .reply_old_value = true})),
            "010006016b027676");
  EXPECT_EQ(to_hex(encode_command(DeleteCommand{.keys = {k, v}})), "010102016b027676");
  EXPECT_EQ(to_hex(encode_command(AddCommand{.key = k, .by = -2})), "0102016bfeffffffffffffff");
  EXPECT_EQ(to_hex(encode_command(AppendCommand{.key = k, .value = v})), "0103016b027676");
  EXPECT_EQ(to_hex(encode_command(SetManyCommand{.pairs = {{k, v}, {v, {}}}})),
            "010402016b02767602767600");
  EXPECT_EQ(to_hex(encode_command(TransactionCommand{
                .steps = {AddCommand{.key = k, .by = 1},
                          QueryStep{.kind = QueryKind::exists, .keys = {k, v}}}})),
            "01050202016b0100000000000000820201"
            "6b027676");
}

// A server that knows only version 1 refuses version 2 by the first byte.
TEST(CommandEncoding, HasVersion2ForWhatVersion1CannotExpress) {
  const ByteView k = view_of("k");
  const ByteView v = view_of("vv");
  const Expiry soon{.kind = ExpiryKind::after, .milliseconds = 500};
  EXPECT_EQ(to_hex(encode_command(SetCommand{.key = k, .value = v, .expiry = soon})),
            "020020016b027676f401000000000000");
  EXPECT_EQ(to_hex(encode_command(
                SetCommand{.key = k, .value = v, .expiry = {.kind = ExpiryKind::keep}})),
            "020010016b027676");
  EXPECT_EQ(to_hex(encode_command(ExpireCommand{})), "0206");
  EXPECT_EQ(to_hex(encode_command(
                SetDeadlineCommand{.key = k,
                                   .expiry = {.kind = ExpiryKind::at, .milliseconds = -1},
                                   .when = {.later = true}})),
            "020734016bffffffffffffffff");
  EXPECT_EQ(to_hex(encode_command(
                TransactionCommand{.steps = {QueryStep{.kind = QueryKind::modified, .keys = {k}}},
                                   .watched = {{.key = k, .version = 300}}})),
            "020501016b2c0100000000000001850"
            "1016b");
}

// Version 1 has neither the newer commands nor the newer queries.
TEST(CommandEncoding, RefusesNewCommandsInVersion1) {
  for (const std::string_view bytes :
       {std::string_view{"\1\6", 2}, std::string_view{"\1\5\1\x85\1\1k", 7}}) {
    const auto decoded = decode_command(view_of(bytes));
    ASSERT_FALSE(decoded);
    EXPECT_EQ(decoded.error().code, Errc::unsupported_protocol);
  }
}

TEST(CommandEncoding, OfAQueryDecodesToTheSameQuery) {
  const SharedBytes a = SharedBytes::copy_of("a");
  for (const Query& query : {Query{.kind = QueryKind::values, .keys = {a, a}},
                             Query{.kind = QueryKind::range, .keys = {a}, .numbers = {1, -1}},
                             Query{.kind = QueryKind::matching, .pattern = a}}) {
    const auto decoded = decode_query(encode_query(query));
    ASSERT_TRUE(decoded);
    EXPECT_EQ(decoded->kind, query.kind);
    EXPECT_EQ(decoded->keys, query.keys);
    EXPECT_EQ(decoded->numbers, query.numbers);
    EXPECT_EQ(decoded->pattern, query.pattern);
  }
  const auto newer = decode_query(SharedBytes::copy_of("\x7f"));
  ASSERT_FALSE(newer);
  EXPECT_EQ(newer.error().code, Errc::unsupported_protocol);
}

TEST(CommandEncoding, DecodesToTheSameValue) {
  EXPECT_TRUE(rc::check([](const std::string& key, const std::string& text, std::int64_t by) {
    const ByteView k = view_of(key);
    const ByteView v = view_of(text);
    const std::vector<Command> commands = {
        SetCommand{.key = k, .value = v, .when = SetWhen::missing},
        DeleteCommand{.keys = {k, v}},
        AddCommand{.key = k, .by = by},
        AppendCommand{.key = k, .value = v},
        SetManyCommand{.pairs = {{k, v}, {v, k}}},
        TransactionCommand{.steps = {AddCommand{.key = k, .by = by}, QueryStep{.keys = {v}},
                                     SetCommand{.key = v, .value = k}}},
        SetCommand{.key = k, .value = v, .expiry = {.kind = ExpiryKind::at, .milliseconds = by}},
        SetCommand{.key = k, .value = v, .when = SetWhen::unequal, .compare = k},
        SetCommand{.key = k, .value = v, .when = SetWhen::equal, .reply_count = true},
        DeleteCommand{.keys = {k}, .when = SetWhen::equal, .compare = v, .reply_old_value = true},
        SetManyCommand{.pairs = {{k, v}}, .only_if_all_missing = true},
        AddDecimalCommand{.key = k, .by = v},
        SetRangeCommand{.key = k, .offset = text.size(), .value = v},
        RenameCommand{.from = k, .to = v, .replace = false},
        CopyCommand{.from = k, .to = v, .replace = true},
        FlushCommand{},
        RestoreCommand{.key = k,
                       .value = SharedBytes::copy_of(v),
                       .expiry = {.kind = ExpiryKind::at, .milliseconds = by},
                       .replace = true},
        TransactionCommand{
            .steps = {QueryStep{.kind = QueryKind::scan, .numbers = {by, 1}, .pattern = v},
                      QueryStep{.kind = QueryKind::random_key}, DeleteCommand{.keys = {k, v}},
                      SetManyCommand{.pairs = {{k, v}}}, FlushCommand{}}},
        ExpireCommand{},
        SetDeadlineCommand{.key = k,
                           .expiry = {.kind = ExpiryKind::at, .milliseconds = by},
                           .when = {.missing = true, .earlier = true}},
        TransactionCommand{.steps = {ExpireCommand{}, AppendCommand{.key = k, .value = v}},
                           .watched = {{.key = v, .version = by}}}};
    for (const Command& command : commands) {
      const SharedBytes bytes = encode_command(command);
      const auto decoded = decode_command(bytes);
      RC_ASSERT(decoded.has_value());
      RC_ASSERT(encode_command(*decoded) == bytes);
      RC_ASSERT(decoded->index() == command.index());
    }
  }));
}

TEST(CommandEncoding, TellsANewerVersionFromDamage) {
  const auto newer = decode_command(view_of(std::string_view{"\x03\x00", 2}));
  ASSERT_FALSE(newer);
  EXPECT_EQ(newer.error().code, Errc::unsupported_protocol);
  EXPECT_THAT(newer.error().detail, HasSubstr("version 3"));

  const auto unknown = decode_command(view_of(std::string_view{"\x01\x63", 2}));
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code, Errc::unsupported_protocol);
  EXPECT_THAT(unknown.error().detail, HasSubstr("command 99"));

  for (const std::string_view bytes :
       {std::string_view{""}, std::string_view{"\0", 1}, std::string_view{"\1\0\x08\1k\1v", 7},
        std::string_view{"\1\0\3\1k\1v", 7}, std::string_view{"\1\0\0\1k\1v!", 8},
        std::string_view{"\1\0\0\1k\2v", 7}, std::string_view{"\1\2\1k", 4},
        std::string_view{"\1\5\1\x80\2\1k\1k", 8}}) {
    const auto decoded = decode_command(view_of(bytes));
    ASSERT_FALSE(decoded) << to_hex(view_of(bytes));
    EXPECT_EQ(decoded.error().code, Errc::corrupt) << decoded.error().detail;
  }
}

TEST(CommandEncoding, TransactionsDoNotNest) {
  const auto nested = decode_command(view_of(std::string_view{"\1\5\1\5\0", 5}));
  ASSERT_FALSE(nested);
  EXPECT_EQ(nested.error().code, Errc::unsupported_protocol);
}

// A count must not decide how much memory is allocated.
TEST(CommandEncoding, RefusesTooLargeLengths) {
  ByteWriter many;
  many.raw(view_of("\1\1"));
  many.varint(std::uint64_t{1} << 40);
  EXPECT_FALSE(decode_command(many.view()));

  ByteWriter long_key;
  long_key.raw(view_of(std::string_view{"\1\0\0", 3}));
  long_key.varbytes(view_of(std::string(65537, 'k')));
  long_key.varbytes(view_of("v"));
  EXPECT_FALSE(decode_command(long_key.view()));

  const auto needless_zero = decode_command(view_of(std::string_view{"\1\0\0\x81\0k\1v", 8}));
  ASSERT_FALSE(needless_zero);
  EXPECT_THAT(needless_zero.error().detail, HasSubstr("needless"));
}

TEST(CommandEncoding, AcceptsOrRefusesRandomBytes) {
  EXPECT_TRUE(rc::check([](std::vector<std::uint8_t> bytes) {
    if (!bytes.empty()) bytes[0] = static_cast<std::uint8_t>(1 + bytes[0] % 2);
    if (bytes.size() > 1) {
      bytes[1] = static_cast<std::uint8_t>(bytes[1] % (std::variant_size_v<Command> + 1));
    }
    const auto decoded = decode_command(std::as_bytes(std::span{bytes}));
    if (decoded) RC_ASSERT(decoded->index() == bytes[1]);
  }));
}

}  // namespace
}  // namespace proa::kv
