#include "kv/rdb/dump.hpp"

#include <gtest/gtest.h>

#include <string>

#include "kv/level1/test_support.hpp"
#include "proa/base/detail/byte_writer.hpp"
#include "proa/base/detail/hex.hpp"

// tests/kv compares dumps with those of redis-server.

namespace proa::kv {
namespace {

Reply restored_text(std::string_view dump) {
  auto value = restored(view_of(dump));
  if (auto* const refusal = std::get_if<Refusal>(&value)) return *refusal;
  return std::get<SharedBytes>(value);
}

/// Restores a dump with a right checksum, which says that `compressed` expands to so many bytes.
Reply expanded(std::string_view compressed, std::size_t bytes) {
  ByteWriter dump;
  dump.u8(0);
  dump.u8(0xC3);
  for (const std::size_t length : {compressed.size(), bytes}) {
    dump.u8(static_cast<std::uint8_t>(0x40 | (length >> 8)));
    dump.u8(static_cast<std::uint8_t>(length));
  }
  dump.raw(view_of(compressed));
  dump.u8(10);
  dump.u8(0);
  std::uint64_t crc = 0;
  for (const std::byte byte : dump.view()) {
    crc ^= static_cast<std::uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc >> 1) ^ (crc % 2 == 1 ? 0x95AC9329AC4BC9B5U : 0);
  }
  dump.u64(crc);
  return restored_text(text_of(dump.view()));
}

TEST(Dump, OfAValueIsTheseBytes) {
  EXPECT_EQ(to_hex(dump_of(view_of("v"))), "0001760a009108ceb219388ace");
}

TEST(Dump, RestoresEveryValue) {
  for (const std::string& text :
       {std::string{}, std::string{"-128"}, std::string{"128"}, std::string{"-32769"},
        std::string{"2147483648"}, std::string{"007"}, std::string(63, 'a'), std::string(64, 'a'),
        std::string(16'383, 'a'), std::string(16'384, 'a'), std::string(1'000'003, 'a')}) {
    EXPECT_EQ(restored_text(text_of(dump_of(view_of(text)))), value(text)) << text.size();
  }
}

TEST(Dump, WithAnyChangedByteIsRefused) {
  const std::string dump{text_of(dump_of(view_of("a value that is longer than eight bytes")))};
  for (std::size_t at = 0; at < dump.size(); ++at) {
    std::string damaged = dump;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_EQ(restored_text(damaged),
              Reply{Refusal{"ERR DUMP payload version or checksum are wrong"}})
        << at;
    EXPECT_NE(restored_text(dump.substr(0, at)), value("")) << at;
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
      ASSERT_EQ(expanded(compressed, text.size()), value(text)) << distance << " " << length;
    }
  }
}

TEST(Dump, WithWrongCompressedBytesIsRefused) {
  const Reply bad = Refusal{"ERR Bad data format"};
  const std::string whole = "\x01xy\x20\x01\xE0\x01\x04";
  ASSERT_EQ(expanded(whole, 15), value("xyxyxxyxyxxyxyx"));
  EXPECT_EQ(expanded(whole, 14), bad);
  EXPECT_EQ(expanded(whole, 16), bad);
  EXPECT_EQ(expanded("\x01xy\x20\x02", 5), bad);  // copies from before the beginning
  EXPECT_EQ(expanded("\x01x", 2), bad);
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(expanded(whole.substr(0, size), 15), bad) << size;
}

}  // namespace
}  // namespace proa::kv
