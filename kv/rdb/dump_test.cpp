#include "kv/rdb/dump.hpp"

#include <gtest/gtest.h>

#include <string>

#include "kv/commands/test_support.hpp"
#include "kv/rdb/listpack.hpp"
#include "kv/rdb/test_support.hpp"

// tests/kv exchanges dumps with Redis and Valkey.

namespace proa::kv {
namespace {

constexpr std::string_view kBadDump = "ERR Bad data format";
constexpr std::string_view kWrongDumpFraming = "ERR DUMP payload version or checksum are wrong";

std::string dump_of_text(std::string_view text) {
  return std::string(text_of(dump_of(SharedBytes::copy_of(text), {})));
}

/// The string, or the error.
std::string restored_text(std::string_view dump) {
  const auto value = value_of_dump(dump);
  if (!value) return value.error().detail;
  const auto* text = std::get_if<SharedBytes>(&*value);
  return text == nullptr ? "a collection" : std::string(text_of(*text));
}

std::string rdb_length(std::size_t length) {
  return std::string("\x80").append(text_of(big_endian(static_cast<std::uint32_t>(length))));
}

/// Restores a dump with a right checksum, which says that `compressed` expands to so many bytes.
std::string expanded(const std::string& compressed, std::size_t bytes) {
  return restored_text(rdb::framed(rdb::bytes_of_hex("00 c3") + rdb_length(compressed.size()) +
                                   rdb_length(bytes) + compressed));
}

TEST(Dump, HasTheChecksumOfRedis) {
  EXPECT_EQ(rdb::checksum_of(view_of("123456789")), 0xE9C6D914C4B8D9CAU);
  EXPECT_EQ(rdb::checksum_of(view_of("6789"), rdb::checksum_of(view_of("12345"))),
            0xE9C6D914C4B8D9CAU);
  EXPECT_EQ(dump_of_text("v"), rdb::framed(rdb::bytes_of_hex("00 0176"), 9));
}

TEST(Dump, RestoresEveryString) {
  for (const std::string& text :
       {std::string{}, std::string{"-128"}, std::string{"128"}, std::string{"-32769"},
        std::string{"2147483648"}, std::string{"007"}, std::string(63, 'a'), std::string(64, 'a'),
        std::string(16'383, 'a'), std::string(16'384, 'a'), std::string(1'000'003, 'a')}) {
    EXPECT_EQ(restored_text(dump_of_text(text)), text) << text.size();
  }
}

TEST(Dump, OfEachEncodingIsRestoredAndDumpedAgain) {
  for (const rdb::Sample& sample : rdb::kSamples) {
    SCOPED_TRACE(sample.hex);
    TestStore store;
    const auto value = value_of_dump(sample.dump());
    ASSERT_TRUE(value);
    for (const std::string& dump : {sample.dump(), std::string(text_of(dump_of(*value, {})))}) {
      EXPECT_EQ(store({"RESTORE", "k", "0", dump, "REPLACE"}), "OK");
      store.reload();
      EXPECT_EQ(store(sample.command), sample.reply);
    }
  }
}

TEST(Dump, MayHaveALinkWithALeadingZero) {
  for (const std::string_view link : {"7fff", "00ffff"}) {
    const std::string rest = rdb::bytes_of_hex("0100 f0fa3f0000") + std::string(16378, 'x') +
                             rdb::bytes_of_hex(link) + '\xFF';
    const auto size = static_cast<std::uint32_t>(rest.size() + 4);
    std::string body = "\x14" + rdb_length(size);
    body.append(text_of(little_endian(size))).append(rest);
    EXPECT_EQ(restored_text(rdb::framed(body, 11)), "a collection") << link;
  }
}

TEST(Dump, ThatIsCutOffOrHasMoreBytesIsRefused) {
  for (const rdb::Sample& sample : rdb::kSamples) {
    const std::string body = rdb::bytes_of_hex(sample.hex);
    for (std::size_t size = 0; size < body.size(); ++size)
      EXPECT_EQ(restored_text(rdb::framed(body.substr(0, size), sample.version)), kBadDump);
    EXPECT_EQ(restored_text(rdb::framed(body + '\0', sample.version)), kBadDump) << sample.hex;
  }
}

TEST(Dump, WithAnImpossibleValueIsRefused) {
  for (const std::string_view hex : {
           "01 00",                                             // empty
           "10 07 07000000 0000 ff",                            // empty
           "01 81ffffffffffffffff 0161",                        // a count beyond the data
           "02 02 0161 0161",                                   // a member twice
           "0b 0c 02000000 02000000 0500 0500",                 // a member twice
           "0b 0b 03000000 01000000 050000",                    // width
           "04 02 0161 0162 0161 0163",                         // a field twice
           "18 0100000000000000 02 01 0161 00 01 0161 00",      // an expired field twice
           "03 01 0161 fd",                                     // NaN
           "05 01 0161 000000000000f87f",                       // NaN
           "10 0a 0a000000 0100 816102 ff",                     // a field without a value
           "14 0a 0a000000 0200 816102 ff",                     // count
           "14 0a 0b000000 0100 816102 ff",                     // size
           "14 0a 0a000000 0100 816103 ff",                     // link
           "0a 0e 0e000000 0b000000 0100 000161 ff",            // position of the last element
           "0a 0e 0e000000 0a000000 0100 010161 ff",            // link
           "0f 00 01 0101 00",                                  // the length of a stream
           "0f 00 00 0101 02 0167 0101 00 00 0167 0101 00 00",  // a group twice
           // A pending entry has no consumer.
           "0f 00 00 0101 01 0167 0101 01 00000000000000010000000000000001 0100000000000000 01 00",
       }) {
    EXPECT_EQ(restored_text(rdb::framed(rdb::bytes_of_hex(hex), 12)), kBadDump) << hex;
  }
}

TEST(Dump, OfAnUnknownTypeIsRefusedByItsName) {
  EXPECT_EQ(restored_text(rdb::framed("\x1C", 14)),
            "ERR Bad data format: type 28 of Redis (array) is not supported");
  EXPECT_EQ(restored_text(rdb::framed("\x18", 80)),
            "ERR Bad data format: type 24 of Valkey (unknown) is not supported");
  EXPECT_EQ(restored_text(rdb::framed(rdb::bytes_of_hex("00 00"), 81)), kWrongDumpFraming);
}

TEST(Dump, ThatRepeatsALongNameTooOftenIsRefused) {
  const auto stream_of = [](std::int64_t entries) {
    rdb::ListpackWriter node;
    for (const std::int64_t number : {entries, std::int64_t{0}, std::int64_t{1}})
      node.add_integer(number);
    node.add(std::string(100'000, 'n'));
    node.add_integer(0);
    for (std::int64_t sequence = 1; sequence <= entries; ++sequence) {
      for (const std::int64_t number : std::to_array<std::int64_t>({2, 0, sequence, 7, 4}))
        node.add_integer(number);
    }
    const std::string count = rdb_length(static_cast<std::size_t>(entries));
    return rdb::framed("\x0F\x01\x10" + std::string(16, '\0') + rdb_length(node.finished().size()) +
                       node.finished() + count + '\0' + count + '\0');
  };
  EXPECT_EQ(restored_text(stream_of(10)), "a collection");
  EXPECT_EQ(restored_text(stream_of(2000)), kBadDump);
}

TEST(Dump, WithAnyChangedByteIsRefused) {
  const std::string dump = dump_of_text("a value that is longer than eight bytes");
  for (std::size_t at = 0; at < dump.size(); ++at) {
    std::string damaged = dump;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_EQ(restored_text(damaged), kWrongDumpFraming) << at;
    EXPECT_FALSE(value_of_dump(dump.substr(0, at))) << at;
  }
}

TEST(Dump, ExpandsCopiesOfEveryLengthAlsoIfTheyOverlap) {
  const std::string letters = "abcdefghijklmnopqrstuvwxyz";
  for (std::size_t distance = 1; distance <= letters.size(); ++distance) {
    for (std::size_t length = 3; length <= 264; ++length) {
      std::string compressed = static_cast<char>(letters.size() - 1) + letters;
      if (length >= 9) compressed += '\xE0';
      compressed += static_cast<char>(length >= 9 ? length - 9 : (length - 2) << 5);
      compressed += static_cast<char>(distance - 1);
      std::string text = letters;
      while (text.size() < letters.size() + length)
        text += text[text.size() - distance];
      ASSERT_EQ(expanded(compressed, text.size()), text) << distance << " " << length;
    }
  }
}

TEST(Dump, OfACompressedStringAnnouncesItsLength) {
  EXPECT_EQ(expanded_bytes_of_dump(rdb::kSamples.front().dump()), 10U);
  EXPECT_EQ(expanded_bytes_of_dump(dump_of_text("text")), 0U);
  EXPECT_EQ(expanded_bytes_of_dump(rdb::bytes_of_hex("00 c3 05")), 0U);
}

TEST(Dump, OfACollectionAnnouncesItsCompressedElements) {
  const std::string list =
      rdb::bytes_of_hex("01 03 c3 05 0a 0061 e00000 02 c3a4 c3 05 0a 0061 e00000");
  EXPECT_TRUE(value_of_dump(rdb::framed(list)));
  EXPECT_EQ(expanded_bytes_of_dump(list), 20U);
}

TEST(Dump, WithWrongCompressedBytesIsRefused) {
  const std::string whole = "\x01xy\x20\x01\xE0\x01\x04";
  ASSERT_EQ(expanded(whole, 15), "xyxyxxyxyxxyxyx");
  EXPECT_EQ(expanded(whole, 14), kBadDump);
  EXPECT_EQ(expanded(whole, 16), kBadDump);
  EXPECT_EQ(expanded("\x01xy\x20\x02", 5), kBadDump);  // copies from before the beginning
  EXPECT_EQ(expanded("\x01x", 2), kBadDump);
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(expanded(whole.substr(0, size), 15), kBadDump) << size;
}

}  // namespace
}  // namespace proa::kv
