#include "kv/data/edited_value.hpp"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "kv/level1/test_support.hpp"
#include "kv/limits.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

TEST(Append, LeavesEveryEarlierValueAsItIs) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Random random{seed};
    std::vector<SharedBytes> values = {SharedBytes{}, SharedBytes::copy_of("begin")};
    std::vector<std::string> expected = {"", "begin"};
    for (int step = 0; step < 200; ++step) {
      const std::size_t from = random.percent(70) ? values.size() - 1 : random.below(values.size());
      const std::string more(random.below(9), static_cast<char>('a' + step % 26));
      values.push_back(append(values[from], view_of(more)));
      expected.push_back(expected[from] + more);
      for (std::size_t i = 0; i < values.size(); ++i)
        ASSERT_EQ(text_of(values[i]), expected[i]) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(Append, CopiesALongValueOnlyAFewTimes) {
  SharedBytes value = SharedBytes::copy_of(std::string(100'000, 'x'));
  int copies = 0;
  for (int call = 0; call < 100'000; ++call) {
    const std::byte* const before = value.data();
    value = append(value, view_of("y"));
    if (value.data() != before) ++copies;
  }
  EXPECT_EQ(value.size(), 200'000U);
  EXPECT_LE(copies, 5);
}

TEST(Append, InATransactionCostsWhatItWrites) {
  Store store;
  const std::string text(kValueBytesMax - kStepsPerTransactionMax, 'x');
  apply(store, SetCommand{.key = view_of("k"), .value = view_of(text)});
  TransactionCommand command;
  command.steps.assign(kStepsPerTransactionMax,
                       AppendCommand{.key = view_of("k"), .value = view_of("y")});
  // If each step copied the value, it would be 2 TiB.
  const Reply reply = apply(store, command);
  EXPECT_EQ(std::get<Replies>(reply).all.back(),
            StepReply{static_cast<std::int64_t>(kValueBytesMax)});
}

TEST(Overwrite, ChangesNoOtherValue) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Random random{seed};
    std::array<SharedBytes, 3> values;
    std::array<std::string, 3> expected;
    for (int step = 0; step < 200; ++step) {
      const std::size_t at = random.below(values.size());
      const std::size_t size = values[at].size();
      if (random.percent(30)) {
        const std::size_t to = random.below(values.size());
        const std::size_t skipped = random.percent(10) ? size / 2 : 0;
        values[to] = values[at].slice(skipped, size - skipped);
        expected[to] = expected[at].substr(skipped);
        continue;
      }
      const std::size_t offset =
          random.percent(50) ? size + random.below(4) : random.below(size + 1);
      const std::string part(random.below(5), static_cast<char>('a' + step % 26));
      values[at] = overwrite(values[at], offset, view_of(part));
      expected[at].resize(std::max(size, offset + part.size()));
      expected[at].replace(offset, part.size(), part);
      for (std::size_t i = 0; i < values.size(); ++i)
        ASSERT_EQ(text_of(values[i]), expected[i]) << "seed " << seed << ", step " << step;
    }
  }
}

struct SetRange : ::testing::Test {
  void write(std::uint64_t offset, std::string_view part) {
    apply(store, SetRangeCommand{.key = key, .offset = offset, .value = view_of(part)});
  }
  Reply get() const { return ask(store, QueryKind::value, {"k"}); }
  const void* address() const { return std::get<SharedBytes>(get()).data(); }
  /// The first bytes, several times in one entry of the log.
  std::vector<StepReply> ranges(std::size_t count, std::int64_t bytes) {
    TransactionCommand command;
    command.steps.assign(
        count, QueryStep{.kind = QueryKind::range, .keys = {key}, .numbers = {0, bytes - 1}});
    return std::get<Replies>(apply(store, command)).all;
  }

  ByteView key = view_of("k");
  Store store;
};

TEST_F(SetRange, CopiesNoValueWhileRepliesHaveShortRanges) {
  write(0, std::string(1'000'000, 'a'));
  const void* const before = address();
  const std::vector<StepReply> of_entry = ranges(1, 2);
  const auto of_read =
      store.answer({.kind = QueryKind::range, .keys = {bytes_of("k")}, .numbers = {0, 1}}, {});
  write(1, "b");
  EXPECT_EQ(address(), before);
  EXPECT_EQ(reply_of(of_entry.front()), value("aa"));
  EXPECT_EQ(of_read, value("aa"));
  EXPECT_EQ(reply_of(ranges(1, 2).front()), value("ab"));
}

TEST_F(SetRange, AnEntryCopiesOnlyItsFirstShortRanges) {
  write(kValueBytesMax / 2 - 1, "a");
  EXPECT_EQ(std::get<SharedBytes>(ranges(1, RangeCopies::kEntryBytesMax)[0]).data(), address());
  const std::vector<StepReply> replies = ranges(3, RangeCopies::kEntryBytesMax / 2);
  EXPECT_NE(std::get<SharedBytes>(replies[1]).data(), address());
  EXPECT_EQ(std::get<SharedBytes>(replies[2]).data(), address());
}

TEST_F(SetRange, ChangesNeitherAReplyNorACopy) {
  write(0, "aaa");
  const Reply earlier = get();
  write(0, "b");
  apply(store, CopyCommand{.from = key, .to = view_of("copy")});
  write(1, "c");
  EXPECT_EQ(earlier, value("aaa"));
  EXPECT_EQ(ask(store, QueryKind::value, {"copy"}), value("baa"));
  EXPECT_EQ(get(), value("bca"));
}

TEST_F(SetRange, CopiesTheValueOnceForEachOpenSnapshot) {
  write(0, "aaa");
  std::vector<std::pair<std::string, std::unique_ptr<Fsm::Snapshot>>> open;
  for (const char* const part : {"b", "c"}) {
    const std::string expected = snapshot_of(store);
    open.emplace_back(expected, store.snapshot().value());
    write(0, part);
    const void* const copied = address();
    write(1, part);
    EXPECT_EQ(address(), copied);
  }
  for (const auto& [expected, snapshot] : open) {
    StringSink sink;
    ASSERT_TRUE(snapshot->write_to(sink));
    EXPECT_EQ(sink.written, expected);
  }
}

}  // namespace
}  // namespace proa::kv
