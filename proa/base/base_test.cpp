#include <gtest/gtest.h>

#include <array>
#include <memory>

#include "proa/base/bounded_queue.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/ascii.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/detail/hex.hpp"
#include "proa/base/detail/table_crc.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/random.hpp"
#include "proa/base/result.hpp"
#include "proa/base/time.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

Result<int> half(int value) {
  if (value % 2 != 0) return fail(Errc::protocol_error, "odd");
  return value / 2;
}

Result<int> quarter(int value) {
  PROA_TRY(const int once, half(value));
  PROA_TRY(half(once));
  return half(once);
}

TEST(Result, TryReturnsTheError) {
  EXPECT_EQ(quarter(8).value(), 2);
  EXPECT_EQ(quarter(6).error().detail, "odd");
}

TEST(Result, HoldsAnErrorAsAValue) {
  const Result<Error> value{Error{.code = Errc::corrupt}};
  EXPECT_TRUE(value.has_value());
  const Result<Error> failure = fail(Errc::busy, "");
  EXPECT_FALSE(failure.has_value());
}

TEST(Fn, CallsSmallAndLargeCallablesAndMoves) {
  auto shared = std::make_shared<int>(0);
  std::array<std::byte, 100> large{};
  Fn<int(int)> small = [shared](int by) { return *shared += by; };
  Fn<int(int)> big = [shared, large](int by) {
    return *shared += by + static_cast<int>(large.size());
  };
  EXPECT_EQ(small(2), 2);
  Fn<int(int)> moved = std::move(big);
  EXPECT_FALSE(static_cast<bool>(big));  // NOLINT(bugprone-use-after-move): that it is empty
  EXPECT_EQ(moved(1), 103);
  moved = nullptr;
  small = nullptr;
  EXPECT_EQ(shared.use_count(), 1);
}

TEST(Fn, KeepsTheStateOfAPlainCallableWhenItIsMoved) {
  Fn<int()> first = [numbers = std::array<int, 12>{}]() mutable { return ++numbers.back(); };
  EXPECT_EQ(first(), 1);
  Fn<int()> second = std::move(first);
  EXPECT_EQ(second(), 2);
  first = std::move(second);
  EXPECT_EQ(first(), 3);
}

TEST(Checksum, MatchesThePublishedCheckValues) {
  EXPECT_EQ(crc32c(view_of("123456789")), 0xE3069283U);
  EXPECT_EQ(crc32c(view_of("6789"), crc32c(view_of("12345"))), 0xE3069283U);
  EXPECT_EQ(crc64(view_of("123456789")), 0x995DC9BBDF1939FAU);
  EXPECT_EQ(crc64(view_of("6789"), crc64(view_of("12345"))), 0x995DC9BBDF1939FAU);
}

TEST(Checksum, IsTheSameWithoutIsaL) {
  Random random{1};
  for (int run = 0; run < 1000; ++run) {
    std::string text(random.below(1000), '\0');
    for (char& byte : text)
      byte = static_cast<char>(random.below(256));
    const ByteView bytes = view_of(text).subspan(random.below(text.size() + 1));
    const std::uint64_t seed = random.next();
    const auto seed32 = static_cast<std::uint32_t>(seed);
    EXPECT_EQ(detail::table_crc32c(bytes, seed32), crc32c(bytes, seed32)) << bytes.size();
    EXPECT_EQ(detail::table_crc64(bytes, seed), crc64(bytes, seed)) << bytes.size();
  }
}

TEST(Time, PrintsDurationsAsGoDoes) {
  EXPECT_EQ(to_string(Duration{500ms}), "500ms");
  EXPECT_EQ(to_string(Duration{2s}), "2s");
  EXPECT_EQ(to_string(Duration{60500ms}), "1m0.5s");
  EXPECT_EQ(to_string(Duration{1h}), "1h0m0s");
  EXPECT_EQ(to_string(Duration{0}), "0s");
  EXPECT_EQ(to_string(Duration{-1500us}), "-1.5ms");
  EXPECT_EQ(to_string(Duration{7}), "7ns");
}

TEST(Bytes, DistinguishAbsentFromEmpty) {
  EXPECT_EQ(SharedBytes{}.data(), nullptr);
  EXPECT_NE(SharedBytes::copy_of(std::string_view{}).data(), nullptr);
  EXPECT_EQ(as_int64(bytes_of(std::int64_t{-5})), -5);
  EXPECT_EQ(as_int64(bytes_of("x")), std::nullopt);
}

TEST(SharedBytes, ACopyOfAnySizeIsEqualAndAligned) {
  for (std::string text = "a"; text.size() < 200; text += static_cast<char>(text.size())) {
    const SharedBytes copy = SharedBytes::copy_of(text);
    EXPECT_EQ(text_of(copy), text);
    EXPECT_NE(copy.data(), view_of(text).data());
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(copy.data()) % alignof(std::max_align_t), 0U);
  }
}

TEST(BoundedQueue, RefusesAnItemAtTheLimitAndLeavesItUnchanged) {
  using Queue = BoundedQueue<std::unique_ptr<int>>;
  Queue queue{1};
  EXPECT_EQ(queue.push(std::make_unique<int>(1)), Queue::Pushed::first);
  auto second = std::make_unique<int>(2);
  EXPECT_EQ(queue.push(std::move(second)), Queue::Pushed::refused);
  EXPECT_NE(second, nullptr);  // NOLINT(bugprone-use-after-move): a refused item is not moved from
  EXPECT_EQ(queue.take_all().size(), 1U);
  EXPECT_EQ(queue.push(std::move(second)), Queue::Pushed::first);
}

TEST(Random, RepeatsItsNumbersAndStaysInRange) {
  Random one{7};
  Random two{7};
  for (int i = 0; i < 1000; ++i) {
    const std::uint64_t drawn = one.between(3, 9);
    EXPECT_EQ(drawn, two.between(3, 9));
    EXPECT_GE(drawn, 3U);
    EXPECT_LE(drawn, 9U);
    const Duration timeout = one.timeout(100ms);
    EXPECT_EQ(timeout, two.timeout(100ms));
    EXPECT_GE(timeout, 100ms);
    EXPECT_LT(timeout, 200ms);
  }
}

TEST(Time, SumsAndProductsStopAtTheLargestValue) {
  EXPECT_EQ(Instant{1s} + 2s, Instant{3s});
  EXPECT_EQ(Instant{1s} + Duration::max(), Instant::never());
  EXPECT_EQ(Instant{-1s} + Duration::min(), Instant{Duration::min()});
  EXPECT_EQ(multiplied(2s, 3), 6s);
  EXPECT_EQ(multiplied(-2s, 3), -6s);
  EXPECT_EQ(multiplied(2s, UINT64_MAX), Duration::max());
  EXPECT_EQ(multiplied(Duration::min(), 2), Duration::min());
  EXPECT_EQ(Random{7}.timeout(Duration::max()), Duration::max());
}

TEST(ByteOrder, PutsTheHighestOrTheLowestByteFirst) {
  EXPECT_EQ(to_hex(big_endian(std::uint32_t{0x01020304})), "01020304");
  EXPECT_EQ(to_hex(little_endian(std::uint32_t{0x01020304})), "04030201");

  const std::string bytes = bytes_from_hex("f1 02 03");
  EXPECT_EQ(from_big_endian(view_of(bytes)), 0xF10203U);
  EXPECT_EQ(from_little_endian(view_of(bytes)), 0x0302F1U);
  EXPECT_EQ(from_big_endian<std::uint16_t>(view_of(bytes).data()), 0xF102U);
}

TEST(Hex, WritesLowerCaseAndReadsBothCases) {
  EXPECT_EQ(to_hex("\x0F\xA0"), "0fa0");
  EXPECT_EQ(to_hex(0xBEEF, 6), "00beef");
  EXPECT_EQ(byte_from_hex('a', 'F'), std::byte{0xAF});
  EXPECT_EQ(byte_from_hex('-', '1'), std::nullopt);
  EXPECT_EQ(byte_from_hex('1', 'g'), std::nullopt);
}

TEST(Ascii, LowersOnlyTheLettersAToZ) {
  EXPECT_EQ(to_lower("AZ@[\xC4 az"), "az@[\xC4 az");
  EXPECT_TRUE(equal_ignoring_case("Host:", "hOST:"));
  EXPECT_FALSE(equal_ignoring_case("Host", "Host:"));
}

}  // namespace
}  // namespace proa
