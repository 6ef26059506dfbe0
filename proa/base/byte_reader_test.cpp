#include "proa/base/detail/byte_reader.hpp"

#include <gtest/gtest.h>

#include <string>

#include "proa/base/detail/byte_writer.hpp"
#include "proa/base/detail/hex.hpp"

namespace proa {
namespace {

using namespace std::string_view_literals;

std::string problem_of(const ByteReader& reader) {
  const Result<void> read = reader.finish_stored();
  return read ? "" : read.error().detail.substr(0, read.error().detail.find(';'));
}

TEST(ByteWriter, WritesNumbersAndLengthsInItsByteOrder) {
  ByteWriter little;
  little.u8(1).u16(2).u32(3).u64(4).flag(true).text("a").varbytes(view_of("b")).raw(view_of("c"));
  EXPECT_EQ(to_hex(little.view()), "010200030000000400000000000000010100000061016263");
  BasicByteWriter<std::endian::big> big;
  big.u8(1).u16(2).u32(3).u64(4).flag(true).text("a").varbytes(view_of("b")).raw(view_of("c"));
  EXPECT_EQ(to_hex(big.view()), "010002000000030000000000000004010000000161016263");
}

TEST(ByteWriter, WritesAVarintWithTheLowestBitsFirst) {
  EXPECT_EQ(to_hex(ByteWriter{}.varint(0).varint(127).varint(128).varint(300).view()),
            "007f8001ac02");
  EXPECT_EQ(to_hex(ByteWriter{}.varint(UINT64_MAX).view()), "ffffffffffffffffff01");
}

TEST(ByteWriter, KeepsItsBytesWhileItGrowsAndIsEmptyAfterTake) {
  ByteWriter writer;
  for (std::size_t size = 0; size < 600; ++size) {
    std::string expected(size, 'a');
    writer.raw(view_of(expected));
    for (std::size_t more = 0; more < size; ++more) {
      writer.u8(static_cast<std::uint8_t>(more));
      expected.push_back(static_cast<char>(more));
    }
    ASSERT_EQ(text_of(writer.copy()), expected);
    const SharedBytes taken = writer.take();
    ASSERT_EQ(writer.size(), 0U);
    writer.u64(0).clear();
    ASSERT_EQ(text_of(taken), expected);
    ASSERT_NE(taken.data(), nullptr);
  }
}

TEST(ByteWriter, StaysInTheMemoryThatItHasReserved) {
  ByteWriter writer;
  writer.u8(7).reserve(1001);
  const std::byte* const memory = writer.view().data();
  const SharedBytes taken = writer.raw(view_of(std::string(1000, 'a'))).take();
  EXPECT_EQ(taken.data(), memory);
  EXPECT_EQ(taken.view().front(), std::byte{7});
}

template <std::endian kOrder>
void expect_only_the_whole_input_to_be_read() {
  const Server server{.suffrage = Suffrage::staging, .id = {"a"}, .address = {"h:1"}};
  BasicByteWriter<kOrder> writer;
  writer.u8(1).u16(0x203).u32(0x4050607).u64(UINT64_MAX - 1).varint(UINT64_MAX).text("text");
  writer.varbytes(view_of("bytes")).server(server).flag(true);
  for (std::size_t size = 0; size <= writer.size(); ++size) {
    BasicByteReader<kOrder> reader{writer.view().first(size)};
    const bool is_as_written = reader.u8() == 1 && reader.u16() == 0x203 &&
                               reader.u32() == 0x4050607 && reader.u64() == UINT64_MAX - 1 &&
                               reader.varint() == UINT64_MAX && reader.text() == "text" &&
                               text_of(reader.varbytes(5)) == "bytes" &&
                               reader.server() == server && reader.flag();
    EXPECT_EQ(is_as_written, size == writer.size()) << size;
    EXPECT_EQ(reader.failed(), size < writer.size()) << size;
    EXPECT_TRUE(reader.at_end()) << size;
  }
}

TEST(ByteReader, ReadsWhatWasWrittenAndFailsIfItIsCutOff) {
  expect_only_the_whole_input_to_be_read<std::endian::little>();
  expect_only_the_whole_input_to_be_read<std::endian::big>();
}

TEST(ByteReader, ReadsZerosAfterAFailureAndReportsOnlyTheFirst) {
  ByteReader reader{view_of("\1\2\3")};
  EXPECT_EQ(reader.u8(), 1);
  EXPECT_EQ(reader.u32(), 0U);
  EXPECT_EQ(reader.u8(), 0);
  EXPECT_TRUE(reader.raw(1).empty());
  EXPECT_EQ(reader.finish("a call").error(),
            (Error{.code = Errc::protocol_error,
                   .detail = "a call is invalid: a number ends early at byte 1 of 3"}));
  EXPECT_EQ(reader.finish_stored().error(),
            (Error{.code = Errc::corrupt,
                   .detail = "a number ends early at byte 1 of 3; the data is damaged"}));
}

TEST(ByteReader, RefusesAVarintThatNoWriterWritesOrThatIsAboveItsLimit) {
  const auto problem = [](std::string_view input, std::uint64_t max = UINT64_MAX) {
    ByteReader reader{view_of(input)};
    const std::uint64_t value = reader.varint(max);
    EXPECT_EQ(value == 0, reader.failed());
    return problem_of(reader);
  };
  EXPECT_EQ(problem("\x81\0"sv), "a number with needless zeros at byte 1 of 2");
  EXPECT_EQ(problem("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02"),
            "a number of more than 64 bits at byte 9 of 10");
  EXPECT_EQ(problem("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x81\x01"),
            "a number of more than 64 bits at byte 10 of 11");
  EXPECT_EQ(problem("\x05", 4), "a number above its limit at byte 1 of 1");
  EXPECT_EQ(problem("\xac\x02", 299), "a number above its limit at byte 2 of 2");
  EXPECT_EQ(problem("\xac\x02", 300), "");
}

TEST(ByteReader, RefusesAnUnknownSuffrage) {
  const SharedBytes input = ByteWriter{}.u8(3).text("a").text("h:1").take();
  ByteReader reader{input};
  EXPECT_EQ(reader.server().suffrage, Suffrage::nonvoter);
  EXPECT_EQ(problem_of(reader), "an unknown suffrage at byte 1 of 13");
}

TEST(ByteReader, IgnoresFurtherBytesUnlessItExpectsTheEnd) {
  ByteReader reader{view_of("\1\2")};
  reader.u8();
  EXPECT_EQ(problem_of(reader), "");
  reader.expect_end();
  EXPECT_EQ(problem_of(reader), "more bytes after the end at byte 1 of 2");
}

}  // namespace
}  // namespace proa
