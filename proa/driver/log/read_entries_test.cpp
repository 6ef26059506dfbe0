#include "proa/driver/log/read_entries.hpp"

#include <gtest/gtest.h>

#include <utility>

#include "proa/driver/tests/test_support.hpp"

namespace proa::driver {
namespace {

/// Returns the same entries for each read.
struct FixedLog final : LogStore {
  explicit FixedLog(EntryView fixed) : entries(std::move(fixed)) {}
  Result<LogSummary> open() override { return LogSummary{}; }
  Result<EntryView> read(IndexRange, std::size_t) const override { return entries; }
  Result<void> write(const LogBatch&) override { return {}; }
  Result<void> truncate_prefix(LogIndex) override { return {}; }
  EntryView entries;
};

Result<EntryView> read_3_to_5(EntryView returned) {
  return read_entries(FixedLog{std::move(returned)}, {{3}, {5}}, SIZE_MAX);
}

TEST(ReadEntries, AcceptsTheBeginningOfTheRange) {
  EXPECT_EQ(read_3_to_5(entries_at(3, {1})).value().last_index(), LogIndex{3});
  EXPECT_EQ(read_3_to_5(entries_at(3, {1, 1, 1})).value().last_index(), LogIndex{5});
}

// They may not be committed.
TEST(ReadEntries, DropsEntriesBeyondTheRange) {
  EXPECT_EQ(read_3_to_5(entries_at(3, {1, 1, 1, 1})).value().last_index(), LogIndex{5});
}

// The limits for the bytes that are read ahead and applied at once would not hold.
TEST(ReadEntries, EncodesEntriesThatTheStoreKeepsInItsOwnForm) {
  const std::string command(1000, 'x');
  const Entry plain{.index = {3}, .term = {1}, .data = view_of(command)};
  const auto block = std::make_shared<EntryBlock>(EntryBlock{.entries = {plain}, .owners = {}});
  const EntryView read = read_3_to_5(EntryView{block}).value();
  EXPECT_GT(read.encoded_bytes(), command.size());
  EXPECT_TRUE(same_entry(read.front(), plain));
}

TEST(ReadEntries, RefusesAnotherBeginning) {
  for (const EntryView& returned : {EntryView{}, entries_at(2, {1, 1}), entries_at(4, {1})}) {
    const Result<EntryView> read = read_3_to_5(returned);
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, Errc::log_not_found);
    EXPECT_EQ(read.error().detail,
              "a read of the log did not begin with entry 3, as LogStore::read must");
  }
}

}  // namespace
}  // namespace proa::driver
